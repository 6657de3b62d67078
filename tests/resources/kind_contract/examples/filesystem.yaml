node: mounts
before: truncate -s 8M /srv/c/disk
attributes: {name: /srv/c/disk, type: ext4, label: one}
holds: is 'one ext4' sh -c 'blkid -p -o value -s LABEL -s TYPE /srv/c/disk | xargs'
no_originals: the device is empty
changes:
  label: {to: two, holds: is two blkid -p -o value -s LABEL /srv/c/disk}
  type: {to: ext2, before: rm /srv/c/disk && truncate -s 8M /srv/c/disk, holds: is ext2 blkid -p -o value -s TYPE /srv/c/disk}
  options: {to: [-b, "2048"], before: rm /srv/c/disk && truncate -s 8M /srv/c/disk, holds: is 2048 blkid -p -o value -s BLOCK_SIZE /srv/c/disk}
texts:
  name: {to: "/srv/c/{text}", with: {label: null}, before: truncate -s 8M "/srv/c/$TEXT", holds: is ext4 blkid -p -o value -s TYPE "/srv/c/$TEXT"}
  label: {to: "'\"%$\\ #", holds: "is \"'\\\"%\\$\\\\ #\" e2label /srv/c/disk"}
  options: they only count for an empty device
in_the_way: {path: /srv/c/disk}
failure: {before: truncate -s 8M /srv/c/other, with: {name: /srv/c/other, options: [-b, "7"]}}
undo: a file system holds data
undo_ignores: /srv/c/disk
