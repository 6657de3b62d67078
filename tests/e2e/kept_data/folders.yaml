# One case for each kind that owns a folder.
#
# before    prepares the node, after the `before` of the kind's example
# versions  the resources, which are applied in turn. The last step is a prune of all of them
# data      the files that a program writes after the first version. They must survive every later step
# write     replaces the script that writes them
# holds     is true after the last version
# undo      `yes` also takes the last version back
# pruned    is true after the prune

directory:
  versions:
    - {directory /srv/c/app: {mode: "0750"}, file /srv/c/app/conf: {content: one}}
    - {directory /srv/c/app: {owner: anna, recursive: true}}
  data: /srv/c/app/db /srv/c/app/uploads/a
  undo: yes
archive:
  before: |
    mkdir -p /srv/one/top/lib /srv/two/top/lib && touch /srv/one/top/lib/old /srv/two/top/lib/new
    for name in one two; do
      tar --format=ustar --mtime=@0 --owner=0 --group=0 --numeric-owner --mode=755 --sort=name -cf /srv/$name.tar -C /srv/$name top
    done
  versions:
    - {archive /srv/c/wiki: {source: /srv/one.tar, sha256: 5896e732e2c0239825504067df687e4f22b0d992f51200a297f460381755282c, strip: 1}}
    - {archive /srv/c/wiki: {source: /srv/two.tar, sha256: 4d8d0a9c4e250f40ff17746e96336f1d49b3dd572362ca862e095297546c54b9, strip: 1}}
  data: /srv/c/wiki/data/wiki.db /srv/c/wiki/.env /srv/c/wiki/lib/cache/page
  holds: is 'cache new' sh -c 'ls /srv/c/wiki/lib | xargs' && is anna stat -c %U /srv/c/wiki/data/wiki.db
  undo: yes
archive with a running program:
  # It uses the first archive of the case above.
  versions:
    - &notes
      archive /srv/c/notes: {source: /srv/one.tar, sha256: 5896e732e2c0239825504067df687e4f22b0d992f51200a297f460381755282c}
      unit notes.service: {content: "[Service]\nExecStart=sh -c 'echo data >/srv/c/notes/db; exec sleep infinity'\n"}
      service notes: {running: true, restart_on: [archive /srv/c/notes]}
    - *notes
  write: systemctl show -P MainPID notes >/root/pid && write_data /srv/c/notes/export
  data: /srv/c/notes/db /srv/c/notes/export
  holds: is "$(cat /root/pid)" systemctl show -P MainPID notes
tree:
  # The first source has the empty folder `uploads`, which git would not store.
  files: [first/index.html, first/old/page.html, first/uploads/, clone/index.html]
  versions:
    - {tree /srv/c/www: {source: first, only: true}}
    - {tree /srv/c/www: {source: clone, only: true}}
    - {tree /srv/c/www: {source: clone, only: true, owner: anna}}
  data: /srv/c/www/uploads/a.png /srv/c/www/uploads/2027/b.png
  holds: is 'index.html uploads' sh -c 'ls /srv/c/www | xargs'
tree with a placeholder:
  files: [site/index.html, site/uploads/.gitkeep]
  versions:
    - {tree /srv/c/www: {source: site, only: true}}
    - {tree /srv/c/www: {source: site, only: true, owner: anna}}
  write: write_data /srv/c/www/uploads/a.png /srv/c/www/stray
  data: /srv/c/www/uploads/a.png
  holds: "[ ! -e /srv/c/www/stray ]"
checkout:
  versions:
    - {checkout /srv/c/g: {repo: "file:///srv/repo", revision: v1}}
    - {checkout /srv/c/g: {repo: "file:///srv/mirror", revision: v3}}
  data: /srv/c/g/uploads/a /srv/c/g/db
  holds: is v3 cat /srv/c/g/version
  undo: yes
release:
  versions:
    - {release /srv/c/app: {source: /srv/c/one, version: v1, build: cp code built}}
    - {release /srv/c/app: {source: /srv/c/two, version: v2, build: cp code built}}
  write: write_data "$(echo /srv/c/app/v1-*)/uploads/a" /srv/c/app/shared/db
  data: /srv/c/app/v1-*/uploads/a /srv/c/app/shared/db
  undo: yes
old_releases:
  versions:
    - {old_releases /srv/c/app: {current: 27dd8ed44a83}}
    - {old_releases /srv/c/app: {current: newer}}
  write: |
    for name in four five six; do
      folder=/srv/c/app/$(echo $name | sha256sum | cut -c 1-12) && mkdir $folder && echo $name >$folder/app
      touch -d "1 day ago" $folder
    done
    write_data $folder/uploads/a /srv/c/app/data/db && touch -d "1 year ago" $folder
  data: /srv/c/app/*/uploads/a /srv/c/app/data/db
python_environment:
  versions:
    - {python_environment /srv/c/venv: {packages: [web==1]}}
    - {python_environment /srv/c/venv: {packages: [web==2], owner: anna}}
  data: /srv/c/venv/db /srv/c/venv/share/uploads/a
user:
  versions:
    - {user kim: {}}
    - {user kim: {home: /home/moved, uid: 4321}}
  write: write_data /home/kim/notes
  data: /home/*/notes
  undo: yes
mount:
  versions:
    - {mount /srv/c/m: {source: /srv/shown, type: none, options: bind}}
    - {mount /srv/c/m: {source: /srv/shown, type: none, options: "bind,noexec"}}
  write: write_data /srv/c/m/db
  data: /srv/shown/db
container:
  example: no
  before: |
    install_packages busybox && mkdir -p /srv/podman/registry
    echo /data | tee /srv/podman/registry/localhost_box:1 >/srv/podman/registry/localhost_box:2
  versions:
    - {container box: {image: "localhost/box:1", ports: ["8080:80"]}}
    - {container box: {image: "localhost/box:2", ports: ["8081:80"]}}
  write: write_data "/srv/podman/volumes/$(cut -d ' ' -f 1 /srv/podman/containers/box/volumes)/_data/db"
  data: /srv/podman/volumes/*/_data/db
  holds: systemctl restart box && has_data "/srv/podman/volumes/$(cut -d ' ' -f 1 /srv/podman/containers/box/volumes)/_data/db"
