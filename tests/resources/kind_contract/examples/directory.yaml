node: files
attributes: {name: /srv/c/d, mode: "0750"}
holds: is 'directory 750' stat -c '%F %a' /srv/c/d
changes:
  mode: {to: "0711", holds: is 711 stat -c %a /srv/c/d}
  initial_group: {to: mail, before: rmdir /srv/c/d, holds: is mail stat -c %G /srv/c/d}
  owner: {to: anna, holds: is anna stat -c %U /srv/c/d}
  group: {to: devs, holds: is devs stat -c %G /srv/c/d}
  recursive: {to: true, before: touch /srv/c/d/x; mkdir -p /srv/c/d/z, shown: /srv/c/d/x, holds: "is anna:devs stat -c %U:%G /srv/c/d/x"}
  only: {to: [], shown: /srv/c/d/x, holds: is '' ls /srv/c/d}
  ensure: {to: absent, with: {only: null, recursive: null}, holds: "[ ! -e /srv/c/d ]"}
  purge: {to: true, before: mkdir -p /srv/c/d/y, shown: /srv/c/d/y, holds: "[ ! -e /srv/c/d ]"}
  parents:
    to: true
    with: {name: /srv/c/d/a/b, ensure: null, purge: null}
    shown: /srv/c/d/a
    holds: is 'anna 711' stat -c '%U %a' /srv/c/d
texts:
  name: {to: "/srv/c/{text}", holds: is 750 stat -c %a "/srv/c/$TEXT"}
  initial_group:
    before: |
      rm -rf /srv/c/d
      [ "$(printf '%s\n' "$TEXT" | wc -l)" != 1 ] || printf '%s:x:4321:\n' "$TEXT" >>/etc/group
    holds: sed -i /:4321:/d /etc/group; is 4321 stat -c %g /srv/c/d
in_the_way: {path: /srv/c/d}
failure: {before: break_tool chown, with: {name: /srv/c/e, owner: nobody}, state: ls /srv/c, after: rm /usr/local/sbin/chown}
gone: "[ ! -e /srv/c/d ]"
