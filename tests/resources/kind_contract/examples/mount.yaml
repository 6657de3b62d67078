node: mounts
before: echo '# by hand' >/etc/fstab && mkdir -p /srv/shown && touch /srv/shown/x
attributes: {name: /srv/c/m, source: one, type: tmpfs}
holds: is 'one tmpfs' findmnt -nro SOURCE,FSTYPE /srv/c/m && is one findmnt -sno SOURCE /srv/c/m
changes:
  options: {to: "noexec,size=8m", holds: has noexec findmnt -no OPTIONS /srv/c/m && has noexec findmnt -sno OPTIONS /srv/c/m}
  dump: {to: 1, shown: 8m 1 0, holds: is 1 findmnt -srno FREQ /srv/c/m}
  pass: {to: 2, shown: 8m 1 2, holds: is 2 findmnt -srno PASSNO /srv/c/m}
  type: {to: ramfs, with: {options: null}, holds: is ramfs findmnt -no FSTYPE /srv/c/m}
  source: {to: /srv/shown, with: {type: none, options: bind}, holds: is x ls /srv/c/m}
  ensure: {to: absent, shown: unmount, holds: "! findmnt /srv/c/m && ! findmnt -s /srv/c/m"}
  hide_files: {to: true, with: {ensure: null}, before: touch /srv/c/m/y, shown: hides, holds: is x ls /srv/c/m}
  by_uuid: it needs a disk, as in `virtual_machines::storage`
  replaces: it needs a disk, as in `virtual_machines::storage`
texts:
  name: {to: "/srv/c/{text}", holds: mountpoint "/srv/c/$TEXT" && umount "/srv/c/$TEXT" && mount "/srv/c/$TEXT"}
  source: {to: "#{text}", holds: 'umount /srv/c/m && mount /srv/c/m && is "#$TEXT" python3 -c "import json, os; print(json.load(os.popen(\"findmnt -J /srv/c/m\"))[\"filesystems\"][0][\"source\"])"'}
in_the_way: {path: /srv/c/m, mount: the plan says that it unmounts another source}
failure: {with: {options: notime}, state: findmnt /srv/c/m}
gone: "! findmnt /srv/c/m && ! findmnt -s /srv/c/m"
# A remount of a tmpfs keeps the size that it has.
undo_state: findmnt /srv/c/m | sed s/,size=.*//
