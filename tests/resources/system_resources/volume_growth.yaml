a filesystem that is smaller than its volume grows:
  facts:
    volume vg0/a: {group: "yes", total: 4294967296, free: 0, extent: 4194304, size: 1073741824, filesystem: 104857600}
    volume vg0/b: {group: "yes", total: 4294967296, free: 0, extent: 4194304, size: 1073741824, filesystem: 104857600}
    volume vg0/c: {group: "yes", total: 4294967296, free: 0, extent: 4194304, size: 1077936128, filesystem: 1073741824}
  resources:
    - {kind: volume, name: a, group: vg0, size: 1G}
    - {kind: volume, name: b, group: vg0, size: 1G, grow: false}
    - {kind: volume, name: c, group: vg0, size: 1028M}
  plan: |
    Change: grow the filesystem on vg0/a
      size: 100 MiB -> 1 GiB
      $ filesystem_grow /dev/vg0/a
a new device joins the group once, and all its volumes can use it:
  facts:
    volume vg0/a: {group: "yes", total: 2143289344, free: 0, extent: 4194304, size: 1073741824, members: b}
    volume vg0/b: {group: "yes", total: 2143289344, free: 0, extent: 4194304, size: 1069547520, members: b}
    filesystem /dev/sdb: {device: block, type: LVM2_member, uuid: b, holds: a part of a volume group of LVM}
    filesystem /dev/sdd: {device: block, capacity: 2147483648}
  resources:
    - {kind: volume, name: a, group: vg0, size: 2G, devices: [/dev/sdb, /dev/sdd]}
    - {kind: volume, name: b, group: vg0, size: 100%FREE, devices: [/dev/sdb, /dev/sdd]}
  plan: |
    Change: add /dev/sdd to the volume group vg0
      $ volume_group_extend vg0 /dev/sdd
    Change: grow the volume vg0/a
      size: 1 GiB -> 2 GiB
      $ volume_grow vg0/a -L 2147483648b
    Change: grow the volume vg0/b
      size: 1020 MiB -> 2.0 GiB
      $ volume_grow vg0/b -l +100%FREE
two volumes do not get the same free space:
  facts:
    volume: {group: "yes", total: 4294967296, free: 1073741824, extent: 4194304, size: ""}
  resources:
    - {kind: volume, name: a, group: vg0, size: 768M}
    - {kind: volume, name: b, group: vg0, size: 768M}
  problem: |
    volume `vg0/b`: it needs 768 MiB more, and the group has 256 MiB free
      help: choose another `size`, or add an empty device to `devices`
a new group gets the devices of all its volumes:
  facts:
    volume: {tool: "yes", group: "no"}
    filesystem: {device: block, capacity: 2147483648}
  resources:
    - {kind: volume, name: a, group: vg0, size: 1G, devices: [/dev/sdb]}
    - {kind: volume, name: b, group: vg0, size: 2G, devices: [/dev/sdb, /dev/sdc]}
  plan: |
    Create: create the volume group vg0 on /dev/sdb
      $ volume_group vg0 /dev/sdb
    Create: create the volume vg0/a
      size: - -> 1 GiB
      $ volume_make vg0/a -L 1073741824b
    Change: add /dev/sdc to the volume group vg0
      $ volume_group_extend vg0 /dev/sdc
    Create: create the volume vg0/b
      size: - -> 2 GiB
      $ volume_make vg0/b -L 2147483648b
a device that is missing, has data, or may have taken the name of another does not join the group:
  facts:
    volume vg0/a: {group: "yes", total: 2143289344, free: 0, extent: 4194304, size: 2143289344, members: b}
    filesystem /dev/sdb: {device: block, capacity: 2147483648}
    filesystem /dev/sdc: {device: block, type: xfs, uuid: c, holds: a filesystem of type xfs}
    filesystem /dev/sdd: {device: missing}
  resources: [{kind: volume, name: a, group: vg0, size: 100%FREE, devices: [/dev/sdb, /dev/sdc, /dev/sdd]}]
  warning: |
    volume `vg0/a`: not all of `devices` are in the group `vg0`
      note: /dev/sdb is empty, but may have the name of another disk: the group has a device that is not in `devices`
      note: /dev/sdc holds a filesystem of type xfs
      note: /dev/sdd does not exist
      help: list all devices of the group, and name them as in /dev/disk/by-id
