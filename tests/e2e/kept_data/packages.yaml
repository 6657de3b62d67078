# The keys are those of `folders.yaml`.

package:
  example: no
  before: |
    publish store-files '' && publish store 'Depends: store-files' && publish newer-store 'Conflicts: store'
    publish forgotten '' && install_packages forgotten && apt-mark -qq auto forgotten
  versions:
    - {package store: {}}
    - {package newer-store: {}}
  data: /var/lib/store/db /var/lib/store-files/db /var/lib/newer-store/db /var/lib/forgotten/db
  holds: "! is_installed store && is_installed newer-store"
  pruned: "! is_installed newer-store && is_installed forgotten"
a purge beside a prune:
  example: no
  before: publish cache '' && publish shop '' && publish bridge '' && install_packages cache && write_data /var/lib/cache/db
  versions:
    - {package shop: {}}
    - {package cache: {ensure: purged}, package bridge: {}}
  data: /var/lib/shop/db
  holds: "! is_installed shop && [ ! -e /var/lib/cache ]"
the running kernel:
  example: no
  before: |
    publish kernel-now '' "/boot/vmlinuz-$(uname -r)" && publish kernel 'Depends: kernel-now'
  versions:
    - {package kernel: {}}
  data: /var/lib/kernel-now/db
  pruned: "! is_installed kernel && ls /boot/vmlinuz-$(uname -r)"
a program for fstab:
  example: no
  before: |
    publish nas-client '' /usr/sbin/mount.nas && publish backups 'Depends: nas-client'
  versions:
    - {package backups: {}}
  write: echo 'nas:/backups /srv/nas nas noauto 0 0' >>/etc/fstab && write_data /var/lib/backups/db
  data: /var/lib/backups/db
  pruned: "! is_installed backups && is_installed nas-client"
a dependency that apt would keep:
  example: no
  before: |
    publish firmware '' && publish driver 'Depends: firmware'
    echo 'APT::NeverAutoRemove { "^firmware$"; };' >/etc/apt/apt.conf.d/99firmware
  versions:
    - {package driver: {}}
  data: /var/lib/firmware/db
  pruned: "! is_installed driver && is_installed firmware"
