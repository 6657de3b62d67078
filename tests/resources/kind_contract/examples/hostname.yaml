node: settings
before: rm -f /etc/hostname && echo old >/etc/hostname && hostname old && printf '127.0.0.1 localhost\n127.0.1.1 old\n' >/etc/hosts
attributes: {name: web-01}
holds: is web-01 hostname && is web-01 cat /etc/hostname && has 127.0.1.1 getent hosts web-01
changes: it has only its name
texts: {}
in_the_way: {path: /etc/hostname, mount: a mount there is a file, symlink: only root can make one in /etc, folder_symlink: only root can make one in /etc}
failure: {before: read_only /etc/hosts, with: {name: web-02}, state: hostname, after: umount /etc/hosts}
