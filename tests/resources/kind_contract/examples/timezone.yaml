node: settings
before: install_packages tzdata && ln -sfn /usr/share/zoneinfo/Etc/UTC /etc/localtime && echo Etc/UTC >/etc/timezone
attributes: {name: Asia/Tokyo}
holds: is JST date +%Z && is Asia/Tokyo cat /etc/timezone
changes: it has only its name
texts: {}
in_the_way: {path: /etc/timezone}
failure: {before: break_tool ln, with: {name: Europe/Dublin}, after: rm /usr/local/sbin/ln}
