an empty device is formatted and mounted by its UUID:
  facts:
    filesystem /dev/sdb1: {device: block, type: "", holds: "", tool: "yes"}
    mount /srv/data: {now: "", root: "", same: "", saved: ""}
  resources:
    - {kind: filesystem, name: /dev/sdb1, type: ext4, label: data, options: [-m, "1"]}
    - {kind: mount, name: /srv/data, source: /dev/sdb1, type: ext4, options: "defaults,nofail", by_uuid: true}
  plan: |
    Create: format /dev/sdb1 with ext4
      type: empty -> ext4
      $ filesystem_make /dev/sdb1 ext4 data -m 1
    Create: mount /srv/data
      /etc/fstab: - -> UUID=new /srv/data ext4 defaults,nofail 0 0
      mounted: no -> yes
      $ mount_line=$(mount_by_uuid /dev/sdb1 '/srv/data ext4 defaults,nofail 0 0')
      $ mount_set /srv/data /srv/data "$mount_line"
a filesystem that is there stays, and so does its line in fstab:
  facts:
    filesystem /dev/sdb1: {device: block, type: xfs, label: old, uuid: 1-2, holds: a filesystem of type xfs, tool: "yes"}
    mount /srv/data: {now: "/dev/sdb1 /srv/data xfs rw", root: "/", same: "yes", saved: "UUID=1-2 /srv/data xfs defaults 0 0"}
  resources:
    - {kind: filesystem, name: /dev/sdb1, type: xfs}
    - {kind: mount, name: /srv/data, source: /dev/sdb1, type: xfs, by_uuid: true}
  plan: ""
a device that holds anything else is never formatted:
  facts: {filesystem /dev/sdb: {device: block, type: "", holds: a partition table (gpt), tool: "yes"}}
  resources: [{kind: filesystem, name: /dev/sdb, type: ext4}]
  problem: |
    filesystem `/dev/sdb`: /dev/sdb holds a partition table (gpt)
      expected an empty device: suil never destroys data
      help: if nobody needs it, empty the device yourself: wipefs -a /dev/sdb && dd if=/dev/zero of=/dev/sdb bs=1M count=1
another label is written:
  facts: {filesystem /dev/sdb1: {device: block, type: ext4, label: old, uuid: 1-2, holds: a filesystem of type ext4, tool: "yes"}}
  resources: [{kind: filesystem, name: /dev/sdb1, type: ext4, label: new}]
  plan: |
    Change: label /dev/sdb1
      label: old -> new
      $ filesystem_label /dev/sdb1 ext4 new
a filesystem without its tools is refused:
  facts: {filesystem /dev/sdb1: {device: block, type: "", holds: "", tool: "no"}}
  resources: [{kind: filesystem, name: /dev/sdb1, type: xfs}]
  problem: |
    filesystem `/dev/sdb1`: the node does not have mkfs.xfs
      help: declare package("xfsprogs") before it
a volume and its group are created, and it holds a filesystem:
  facts:
    volume vg0/data: {tool: "yes", group: "no"}
    filesystem /dev/sdb: {device: block, type: "", holds: "", tool: "yes"}
    filesystem /dev/vg0/data: {device: missing, tool: "yes"}
  resources:
    - {kind: volume, name: data, group: vg0, size: 100%FREE, devices: [/dev/sdb]}
    - {kind: filesystem, name: /dev/vg0/data, type: ext4}
  plan: |
    Create: create the volume group vg0 on /dev/sdb
      $ volume_group vg0 /dev/sdb
    Create: create the volume vg0/data
      size: - -> 100%FREE
      $ volume_make vg0/data -l 100%FREE
    Create: format /dev/vg0/data with ext4 (known only after the device exists)
      type: empty -> ext4
      $ filesystem_make /dev/vg0/data ext4 ''
a volume grows and never shrinks:
  facts:
    volume vg0/a: {tool: "yes", group: "yes", total: 107374182400, free: 53687091200, extent: 4194304, size: 10737418240}
    volume vg0/b: {tool: "yes", group: "yes", total: 107374182400, free: 53687091200, extent: 4194304, size: 10737418240}
    volume vg0/c: {tool: "yes", group: "yes", total: 107374182400, free: 53687091200, extent: 4194304, size: 10737418240}
  resources:
    - {kind: volume, name: a, group: vg0, size: 20G}
    - {kind: volume, name: b, group: vg0, size: 5G}
    - {kind: volume, name: c, group: vg0, size: 20G, grow: false}
  plan: |
    Change: grow the volume vg0/a
      size: 10 GiB -> 20 GiB
      $ volume_grow vg0/a -L 21474836480b
a volume that does not fit is refused:
  facts: {volume vg0/a: {tool: "yes", group: "yes", total: 10737418240, free: 1073741824, extent: 4194304, size: ""}}
  resources: [{kind: volume, name: a, group: vg0, size: 20G}]
  problem: |
    volume `vg0/a`: it needs 20 GiB more, and the group has 1 GiB free
      help: choose another `size`, or add an empty device to `devices`
a group that nobody made is refused:
  facts: {volume vg0/a: {tool: "yes", group: "no"}}
  resources: [{kind: volume, name: a, group: vg0, size: 20G}]
  problem: |
    volume `vg0/a`: the node does not have the group `vg0`
      help: name the devices that it should consist of: `devices = ["/dev/…"]`
a swap file is created and used:
  facts:
    filesystem /swapfile: {device: missing, tool: "no"}
    swap /swapfile: {now: "no", saved: ""}
  resources: [{kind: swap, name: /swapfile, size: 2G}]
  plan: |
    Create: create the swap file /swapfile
      size: - -> 2 GiB
      $ swap_make /swapfile 2147483648
    Create: use the swap /swapfile
      /etc/fstab: - -> /swapfile none swap sw 0 0
      used: no -> yes
      $ swap_on /swapfile
      $ swap_save /swapfile '/swapfile none swap sw 0 0'
a swap file of another size is made again:
  facts:
    filesystem /swapfile: {device: file, type: swap, holds: swap, size: 1073741824, tool: "no"}
    swap /swapfile: {now: "yes", saved: "/swapfile none swap sw 0 0"}
  resources: [{kind: swap, name: /swapfile, size: 2G}]
  plan: |
    Change: create the swap file /swapfile
      size: 1 GiB -> 2 GiB
      $ swap_make /swapfile 2147483648
    Change: use the swap /swapfile
      used: no -> yes
      $ swap_on /swapfile
      $ swap_save /swapfile '/swapfile none swap sw 0 0'
a swap file that is absent is no longer used:
  facts:
    filesystem /swapfile: {device: file, type: swap, holds: swap, size: 1073741824, tool: "no"}
    swap /swapfile: {now: "yes", saved: "/swapfile none swap sw 0 0"}
  resources: [{kind: swap, name: /swapfile, ensure: absent}]
  plan: |
    Remove: remove the swap /swapfile
      /etc/fstab: /swapfile none swap sw 0 0 -> -
      used: yes -> no
      $ swap_off /swapfile
      $ swap_save /swapfile
    Remove: remove the swap file /swapfile
      size: 1 GiB -> -
      $ swap_remove /swapfile
a file with data does not become swap:
  facts:
    filesystem /srv/photos: {device: file, type: "", holds: data of an unknown kind, size: 4, tool: "no"}
    swap /srv/photos: {now: "no", saved: ""}
  resources: [{kind: swap, name: /srv/photos, size: 2G}]
  problem: |
    swap `/srv/photos`: /srv/photos holds data of an unknown kind
      expected an empty device: suil never destroys data
      help: if nobody needs it, empty the device yourself: wipefs -a /srv/photos && dd if=/dev/zero of=/srv/photos bs=1M count=1
a swap file that does not fit is refused:
  facts:
    filesystem /swapfile: {device: file, type: swap, holds: swap, size: 33554432, room: 188743680}
    swap /swapfile: {now: "yes", saved: "/swapfile none swap sw 0 0"}
  resources: [{kind: swap, name: /swapfile, size: 1G}]
  problem: |
    swap `/swapfile`: it needs 1 GiB, and its filesystem has room for 180 MiB
      help: choose a smaller `size`, or free space on the node
