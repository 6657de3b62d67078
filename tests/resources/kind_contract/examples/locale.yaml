node: settings
before: rm -f /etc/default/locale && echo LANG=C >/etc/default/locale
attributes: {name: C.UTF-8}
holds: is C.UTF-8 sh -c '. /etc/default/locale; echo $LANG'
changes: it has only its name
texts: {}
in_the_way: {path: /etc/default/locale}
failure: {before: break_tool locale-gen, with: {name: de_DE.UTF-8}, after: rm /usr/local/sbin/locale-gen}
