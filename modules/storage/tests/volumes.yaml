about: the group gets the devices of all its volumes, and the one that takes the rest comes last
config:
  volumes:
    - {name: rest, group: vg0, size: 100%FREE, devices: [/dev/sdb]}
    - {name: logs, group: vg0, size: 2G, devices: [/dev/sdb, /dev/sdc]}
operations:
  - install lvm2
  - create the volume group vg0 on /dev/sdb, /dev/sdc
  - create the volume vg0/logs
  - create the volume vg0/rest
