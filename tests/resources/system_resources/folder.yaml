the access of everything below a folder is compared on the node:
  facts:
    path /srv/app: {type: directory, mode: "0750", uid: 0, gid: 0, owner: root, group: root}
    access_below /srv/app app - 0750: {count: 102, list: "./b\n./a/c"}
  resources: [{kind: directory, name: /srv/app, owner: app, mode: "0750", recursive: true}]
  plan: |
    Change: set owner of /srv/app
      owner: root -> app
      $ set_access /srv/app app 0 0750
    Change: set owner, mode of 102 paths in /srv/app
      /srv/app/a/c: - -> app 0750
      /srv/app/b: - -> app 0750
      and 100 more: - -> app 0750
      $ set_access_below /srv/app app - 0750
an owner that does not exist yet is set on everything:
  facts:
    path /srv/app: {type: directory, mode: "0755", uid: 0, gid: 0, owner: root, group: root}
    access_below /srv/app: {missing: app}
  resources: [{kind: directory, name: /srv/app, group: app, recursive: true}]
  plan: |
    Change: set group of /srv/app
      group: root -> app
      $ set_access /srv/app 0 app 0755
    Change: set group of everything in /srv/app (`app` does not exist yet)
      $ set_access_below /srv/app - app -
what no resource names is removed and a folder goes with its content:
  facts:
    path /etc/app: {type: directory, mode: "0755", uid: 0, gid: 0, owner: root, group: root}
    strays /etc/app: {count: 5, list: "./conf.d\n./conf.d/old\n./x\n./x/y\n./x-y"}
  resources: [{kind: directory, name: /etc/app, only: ["file /etc/app/conf.d/new", "line /etc/app/main: a b"]}]
  plan: |
    Remove: remove 4 paths from /etc/app
      /etc/app/conf.d/old: present -> absent
      /etc/app/x: present -> absent
      /etc/app/x-y: present -> absent
      /etc/app/x/y: present -> absent
      $ remove_folder /etc/app/conf.d/old
      $ remove_folder /etc/app/x
      $ remove_folder /etc/app/x-y
too much to be listed is not removed:
  facts:
    path /etc/app: {type: directory, mode: "0755", uid: 0, gid: 0, owner: root, group: root}
    strays /etc/app: {count: 12000, list: "./a"}
  resources: [{kind: directory, name: /etc/app, only: []}]
  problem: |
    directory `/etc/app`: `only` would remove 12000 paths
      help: remove them on the node, or check the folder
a folder is removed after its mount, but not with another one:
  facts:
    mount: {saved: "", now: "tmpfs /data/a/up tmpfs rw 0 0"}
    mounts_below /srv/a: {real: /data/a, mounts: /data/a/up}
    mounts_below /srv/b: {real: /data/b, mounts: /data/b/up}
  resources:
    - {kind: mount, name: /srv/a/up, ensure: absent}
    - {kind: directory, name: /srv/a, ensure: absent, purge: true}
    - {kind: directory, name: /srv/b, ensure: absent, purge: true}
  problem: |
    directory `/srv/b`: /srv/b/up is a mount point
      expected a folder without mount points, since their files would be changed or removed, too
      help: unmount it on the node, or declare its mount() with `ensure = "absent"` before this
the source of a mount is removed only after the mount:
  facts:
    mount: {saved: "", now: "/dev/sda /live/a ext4 rw 0 0"}
    mounts_below /srv/a: {sources: "/srv/a/db\n/live/a"}
    mounts_below /srv/b: {sources: "/srv/b/db\n/live/b"}
  resources:
    - {kind: mount, name: /live/a, ensure: absent}
    - {kind: directory, name: /srv/a, ensure: absent, purge: true}
    - {kind: directory, name: /srv/b, ensure: absent, purge: true}
  problem: |
    directory `/srv/b`: /srv/b/db is mounted on /live/b
      expected a folder that no mount uses, since the mount would lose its files
      help: unmount it on the node, or declare its mount() with `ensure = "absent"` before this
