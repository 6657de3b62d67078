node: files
before: mkdir -m 700 /srv/c/d
attributes: {name: /srv/c/d, user: anna, rights: rx}
holds: runuser -u anna -- ls /srv/c/d && has user:anna:r-x getfacl -p /srv/c/d
changes:
  rights: {to: rwx, holds: runuser -u anna -- touch /srv/c/d/x && has user:anna:rwx getfacl -p /srv/c/d}
  user: {to: nobody, holds: runuser -u nobody -- touch /srv/c/d/y}
  group: {to: devs, with: {user: null}, holds: has group:devs:rwx getfacl -p /srv/c/d}
  default: {to: true, shown: "default:group:devs", holds: touch /srv/c/d/z && has group:devs:rwx getfacl -p /srv/c/d/z}
  ensure: {to: absent, shown: remove, holds: lacks default:group:devs getfacl -p /srv/c/d}
texts:
  name: {to: "/srv/c/{text}", before: mkdir -m 700 "/srv/c/$TEXT", holds: runuser -u anna -- ls "/srv/c/$TEXT"}
in_the_way: {path: /srv/c/d}
failure: {before: read_only /srv/c, with: {rights: rwx}, state: getfacl -p /srv/c/d, after: umount /srv/c}
gone: lacks anna getfacl -p /srv/c/d
