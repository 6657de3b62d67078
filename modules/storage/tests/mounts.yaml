about: shares of other hosts need the package that mounts them, and a line of the node that is the same stays
config:
  mounts:
    - {path: /srv/media, source: "nas.example.com:/media", type: nfs, options: "ro,nofail"}
    - {path: /srv/cache, source: tmpfs, type: tmpfs, options: size=16m}
    - {path: /mnt/later, source: UUID=1234, type: ext4, options: noauto, pass: 2, mounted: no}
resources:
  - package nfs-common
  - mount /srv/media: {fstab: "nas.example.com:/media /srv/media nfs ro,nofail 0 0", ensure: mounted}
  - mount /srv/cache: {fstab: "tmpfs /srv/cache tmpfs size=16m 0 0"}
  - mount /mnt/later: {fstab: "UUID=1234 /mnt/later ext4 noauto 0 2", ensure: present}
