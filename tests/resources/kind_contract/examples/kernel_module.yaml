node: machine
before: modprobe -r dummy && rm -f /etc/modules-load.d/dummy.conf
attributes: {name: dummy}
holds: has dummy lsmod && grep -x dummy /etc/modules-load.d/dummy.conf
changes:
  now:
    to: false
    before: modprobe -r dummy && rm /etc/modules-load.d/dummy.conf
    shown: saved
    holds: lacks dummy lsmod && grep -x dummy /etc/modules-load.d/dummy.conf
  ensure:
    to: absent
    with: {now: null}
    before: modprobe dummy
    shown: unload
    holds: "lacks dummy lsmod && [ ! -e /etc/modules-load.d/dummy.conf ]"
texts: {}
in_the_way: {path: /etc/modules-load.d/dummy.conf}
failure: {with: {name: no_such_module}}
gone: "[ ! -e /etc/modules-load.d/dummy.conf ]"
