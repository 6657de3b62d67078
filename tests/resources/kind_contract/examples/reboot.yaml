node: machine
before: cp /proc/sys/kernel/random/boot_id /srv/c/boot && touch /run/reboot-required
attributes: {name: new kernel, where_required: true}
holds: "! cmp -s /proc/sys/kernel/random/boot_id /srv/c/boot"
changes:
  test:
    to: touch /srv/c/tested
    before: touch /run/reboot-required
    holds: "[ -e /srv/c/tested ] && [ ! -e /run/reboot-required ]"
  where_required: the example itself has it
  triggered_by: it only says when the machine restarts
  timeout: it only limits the time
texts: none of them is written, and `test` is code for sh
in_the_way: it has no path
failure: a machine that does not come back has no state to compare
undo: a restart cannot be taken back
