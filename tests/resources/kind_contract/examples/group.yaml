node: accounts
before: groupdel team 2>/dev/null || true
attributes: {name: team}
holds: getent group team
changes:
  gid: {to: 4321, holds: "has :4321: getent group team"}
  members: {to: [anna], holds: has team id -Gn anna}
  ensure: {to: absent, shown: remove, holds: "! getent group team"}
  system: it only counts for a new group
texts: {}
in_the_way: it has no path
failure: {with: {gid: 4321, members: [nobody-at-all]}}
gone: "! getent group team"
