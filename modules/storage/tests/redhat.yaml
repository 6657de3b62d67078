node: {family: redhat, release: 9}
config:
  swap: zram
  exports: [{path: /srv, to: ["*"]}]
resources:
  - package zram-generator
  - file /etc/systemd/zram-generator.conf
  - command use compressed memory as swap
  - package nfs-utils
  - directory /etc/exports.d
  - file /etc/exports.d/suil.exports: {content: "# Written by suil.\n\"/srv\" *(rw,sync,no_subtree_check)\n"}
  - service nfs-server
  - in_force exports of NFS
