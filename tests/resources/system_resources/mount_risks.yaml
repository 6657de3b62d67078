an empty disk that has taken the name of another is not formatted:
  facts:
    filesystem /dev/sdb: {device: block, tool: "yes"}
    mount /srv/d: {now: "", saved: "UUID=1 /srv/d ext4 nofail 0 0"}
  resources:
    - {kind: filesystem, name: /dev/sdb, type: ext4}
    - {kind: mount, name: /srv/d, source: /dev/sdb, type: ext4, by_uuid: true, replaces: UUID=0}
  problem: |
    mount `/srv/d`: /dev/sdb would take the place of UUID=1 in /etc/fstab
      expected the device with that filesystem: `lsblk -f` on the node shows it
      note: to replace the filesystem, set `replaces` to `UUID=1`
      help: disks can change their names at boot: name the disk as in /dev/disk/by-id
the name of another disk does not replace a label:
  facts: {mount /srv/d: {now: "/dev/sdc /srv/d ext4 rw", same: "no", saved: 'LABEL="d" /srv/d ext4 nofail'}}
  resources: [{kind: mount, name: /srv/d, source: /dev/sdb, type: ext4}]
  problem: |
    mount `/srv/d`: /dev/sdb would take the place of LABEL=d in /etc/fstab
      expected the device with that filesystem: `lsblk -f` on the node shows it
      note: to replace the filesystem, set `replaces` to `LABEL=d`
      help: disks can change their names at boot: name the disk as in /dev/disk/by-id
the data names the filesystem that is replaced:
  facts:
    filesystem /dev/sdb: {device: block, type: ext4, uuid: 2}
    mount /srv/d: {now: "/dev/sdc /srv/d ext4 rw", same: "no", saved: "UUID=1 /srv/d ext4 nofail 0 0"}
  resources: [{kind: mount, name: /srv/d, source: /dev/sdb, type: ext4, options: nofail, by_uuid: true, replaces: UUID=1}]
  plan: |
    Change: unmount the old source and mount /srv/d
      /etc/fstab: UUID=1 /srv/d ext4 nofail 0 0 -> UUID=2 /srv/d ext4 nofail 0 0
      mounted: /dev/sdc -> /dev/sdb
      $ mount_line=$(mount_by_uuid /dev/sdb '/srv/d ext4 nofail 0 0')
      $ mount_anew /srv/d /srv/d "$mount_line"
a disk does not get the label by which another is mounted:
  facts: {filesystem /dev/sdb: {device: block, type: ext4, label: e, other_labels: /dev/sdc d}}
  resources: [{kind: filesystem, name: /dev/sdb, type: ext4, label: d}]
  problem: |
    filesystem `/dev/sdb`: /etc/fstab mounts /dev/sdc by the label `d`
      help: disks can change their names at boot: name the disk as in /dev/disk/by-id, or choose another label
an empty disk that has taken the name of the swap is not formatted:
  facts:
    filesystem /dev/sdb: {device: block}
    swap /dev/sdb: {now: "no", saved: "/dev/sdb none swap sw 0 0"}
  resources: [{kind: swap, name: /dev/sdb}]
  problem: |
    swap `/dev/sdb`: /etc/fstab has it as swap, but the device of this name is empty
      help: disks can change their names at boot: name the disk as in /dev/disk/by-id
a line that would hide files at the next boot is refused:
  facts: {mount /home: {now: "", saved: "", hides: deploy}}
  resources: [{kind: mount, name: /home, source: tmpfs, type: tmpfs, ensure: present}]
  problem: |
    mount `/home`: the folder is not empty, and the mount would hide deploy
      expected an empty folder
      help: move the content away on the node, or set `hide_files`
a mount that a new one hides is made again:
  facts:
    mount /a: {now: "", saved: "", hides: b}
    mount /a/b: {now: "tmpfs /a/b tmpfs rw", root: /, saved: "tmpfs /a/b tmpfs defaults 0 0"}
  resources:
    - {kind: mount, name: /a, source: tmpfs, type: tmpfs, hide_files: true}
    - {kind: mount, name: /a/b, source: tmpfs, type: tmpfs}
  plan: |
    Create: mount /a (guards access)
      /etc/fstab: - -> tmpfs /a tmpfs defaults 0 0
      mounted: no -> yes
      hides: - -> b
      $ mount_set /a /a 'tmpfs /a tmpfs defaults 0 0' hide
    Change: mount /a/b
      mounted: no -> yes
      $ mount_set /a/b /a/b 'tmpfs /a/b tmpfs defaults 0 0'
a line over the keys of the login user is not saved without a test:
  facts: {mount /home: {now: "", saved: "", hides: deploy, login: "yes"}}
  resources: [{kind: mount, name: /home, source: tmpfs, type: tmpfs, ensure: present, hide_files: true}]
  problem: |
    mount `/home`: the next boot would hide the keys of the login user, and no login can test that now
      help: use `ensure = "mounted"`: then suil tests a new login, and undoes the mount if it fails
only an optional line may need a folder that a boot removes:
  facts: {mount: {now: "", saved: ""}}
  resources:
    - {kind: mount, name: /a, source: overlay, type: overlay, options: "lowerdir=/srv/lo:/run/lo,nofail"}
    - {kind: mount, name: /b, source: overlay, type: overlay, options: "lowerdir=/srv/lo:/run/lo"}
  problem: |
    mount `/b`: /run/lo does not survive a boot, and the machine would not start without it
      help: use a path on a disk, or add the option `nofail` or `noauto`
