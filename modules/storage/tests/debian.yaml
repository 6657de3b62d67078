about: an empty device gets a volume, a filesystem and a line in /etc/fstab
config:
  volumes: [{name: data, group: vg0, size: 100%FREE, devices: [/dev/sdb]}]
  filesystems:
    - {device: /dev/vg0/data, mount: /srv/data, label: data}
    - {device: /dev/sdc1, type: xfs, mount: /srv/files, options: "noatime,nofail"}
  swap: 2G
  exports: [{path: /srv/files, to: [192.0.2.0/24, "*.example.com"], options: ro}]
facts:
  - filesystem /dev/sdc1: {type: xfs}
resources:
  - package xfsprogs
  - package lvm2
  - volume vg0/data: {size: 100%FREE}
  - filesystem /dev/vg0/data: {type: ext4, label: data}
  - filesystem /dev/sdc1: {type: xfs}
  - mount /srv/data
  - mount /srv/files
  - swap /swapfile: {size: 2 GiB}
  - package nfs-kernel-server
  - directory /etc/exports.d
  - file /etc/exports.d/suil.exports:
      content: |
        # Written by suil.
        "/srv/files" 192.0.2.0/24(ro) *.example.com(ro)
  - service nfs-server
  - in_force exports of NFS
operations:
  - install xfsprogs, lvm2, nfs-kernel-server
  - create the volume group vg0 on /dev/sdb
  - create the volume vg0/data
  - format /dev/vg0/data with ext4
  - mount /srv/data
  - mount /srv/files
  - create the swap file /swapfile
  - use the swap /swapfile
  - make directory /etc/exports.d
  - write /etc/exports.d/suil.exports
  - enable and start nfs-server
