node: machine
before: sed -i '/ swap /d' /etc/fstab
attributes: {name: /srv/c/swap, size: 2M}
holds: has '/srv/c/swap 2M' swapon --show=NAME,SIZE --raw && grep '^/srv/c/swap ' /etc/fstab
changes:
  size: {to: 4M, shown: 4 MiB, holds: has ' 4M ' swapon --raw}
  options: {to: pri=7, before: swapoff /srv/c/swap, holds: is 7 swapon --noheadings --raw --show=PRIO}
  ensure: {to: absent, shown: remove, holds: "[ ! -e /srv/c/swap ] && ! grep /srv/c/swap /etc/fstab"}
texts:
  name: {to: "/srv/c/{text}", holds: swapoff "/srv/c/$TEXT" && swapon -a && swapoff "/srv/c/$TEXT"}
  options: swapon ignores the options that it does not know
in_the_way: {path: /srv/c/swap}
failure: {before: break_tool swapoff, with: {size: 4M}, state: cat /proc/swaps, after: rm /usr/local/sbin/swapoff}
gone: "[ ! -e /srv/c/swap ] && ! grep /srv/c/swap /etc/fstab"
undo_ignores: "  /srv/c/swap"
