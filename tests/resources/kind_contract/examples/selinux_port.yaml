node: enforcing
before: selinux_without port ports.local
attributes: {name: "8080", type: redis_port_t}
holds: is redis_port_t port_type tcp 8080
changes:
  type: {to: http_port_t, before: grep redis_port_t /var/lib/selinux/default/active/ports.local, holds: is http_port_t port_type tcp 8080}
  protocol: {to: udp, holds: is http_port_t port_type udp 8080}
  instead: it only prevents a change
  ensure: {to: absent, shown: remove, holds: is unreserved_port_t port_type udp 8080}
texts: {}
in_the_way: it has no path
failure: {with: {type: etc_t}, state: cat /var/lib/selinux/default/active/ports.local}
gone: is http_cache_port_t port_type tcp 8080
no_originals: the tools of SELinux write the policy from their store, and `--prune` restores the earlier value
undo_ignores: /etc/selinux/
undo_state: port_type tcp 8080; port_type udp 8080
