node: machine
before: |
  vgremove -qqy data more 2>/dev/null || true
  for disk in /dev/vdb /dev/vdc /dev/vdd; do wipefs -qa $disk && dd if=/dev/zero of=$disk bs=1M count=2 2>/dev/null; done
attributes: {name: one, group: data, size: 8M, devices: [/dev/vdb]}
holds: has 8.00m lvs data/one
changes:
  grow: {to: false, with: {name: two}, shown: two, holds: has 8.00m lvs data/two}
  size: {to: 16M, with: {grow: null}, shown: 16 MiB, holds: has 16.00m lvs data/two}
  group: {to: more, with: {devices: [/dev/vdc]}, holds: has 16.00m lvs more/two}
  devices: {to: [/dev/vdc, /dev/vdd], shown: /dev/vdd, holds: has more pvs /dev/vdd}
texts: {}
in_the_way: it has no path, and refuses a device with data as `filesystem` does
failure: {before: break_tool lvextend, with: {size: 16M}, state: lvs, after: rm /usr/local/sbin/lvextend}
undo: a volume holds data
