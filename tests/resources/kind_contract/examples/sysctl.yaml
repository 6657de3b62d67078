node: settings
before: rm -f /etc/sysctl.d/*suil.conf /etc/sysctl.d/95-own.conf && sysctl -qw net.ipv4.ip_default_ttl=64
attributes: {name: net.ipv4.ip_default_ttl, value: "70", file: /etc/sysctl.d/95-own.conf}
holds: is 70 sysctl -n net.ipv4.ip_default_ttl && has 'ttl = 70' systemd-analyze cat-config sysctl.d
changes:
  value: {to: "71", holds: is 71 sysctl -n net.ipv4.ip_default_ttl && has 'ttl = 71' systemd-analyze cat-config sysctl.d}
  now: {to: false, with: {value: "72"}, shown: "72", holds: is 71 sysctl -n net.ipv4.ip_default_ttl && has 'ttl = 72' systemd-analyze cat-config sysctl.d}
  file: {to: /etc/sysctl.d/96-suil.conf, holds: grep 72 /etc/sysctl.d/96-suil.conf}
  ensure: {to: absent, shown: remove, holds: "[ ! -e /etc/sysctl.d/96-suil.conf ]"}
texts:
  file: {to: "/etc/sysctl.d/{text}.conf", holds: grep 70 "/etc/sysctl.d/$TEXT.conf" && rm "/etc/sysctl.d/$TEXT.conf"}
in_the_way: {path: /etc/sysctl.d/95-own.conf}
failure: {before: read_only /etc/sysctl.d, with: {value: "71"}, state: sysctl net.ipv4.ip_default_ttl, after: umount /etc/sysctl.d}
gone: lacks ip_default_ttl systemd-analyze cat-config sysctl.d
