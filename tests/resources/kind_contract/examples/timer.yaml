node: timers
before: |
  systemctl -q disable --now job.timer 2>/dev/null || true
  rm -f /etc/systemd/system/job.* && systemctl daemon-reload && chmod 777 /srv/c
attributes: {name: job, command: echo one >/srv/c/out, on_calendar: "2099-01-01"}
holds: has 2099-01-01 systemctl list-timers job.timer
changes:
  on_calendar: {to: "2098-01-01", holds: has 2098-01-01 systemctl list-timers job.timer}
  command: {to: id -un >/srv/c/who, holds: systemctl start job && is root cat /srv/c/who}
  user: {to: anna, holds: rm /srv/c/who && systemctl start job && is anna cat /srv/c/who}
  description: {to: The job, holds: is 'The job' systemctl show --value -p Description job}
  persistent: {to: true, holds: is yes systemctl show --value -p Persistent job.timer}
  on_boot: {to: 7d, holds: has OnBootUSec=1w systemctl show -p TimersMonotonic job.timer}
  every: {to: 5h, holds: has OnUnitActiveUSec=5h systemctl show -p TimersMonotonic job.timer}
  random_delay: {to: 3min, holds: is 3min systemctl show --value -p RandomizedDelayUSec job.timer}
  enabled: {to: false, shown: disable, holds: "! systemctl is-active job.timer"}
  ensure: {to: absent, holds: is not-found systemctl show --value -p LoadState job.timer}
texts:
  command: {to: "printf %s {quoted} >/srv/c/out", holds: systemctl start job && is "$TEXT" cat /srv/c/out}
  description: {holds: is "$TEXT" systemctl show --value -p Description job}
in_the_way: {path: /etc/systemd/system/job.timer}
failure: {with: {on_calendar: never at all}}
gone: is not-found systemctl show --value -p LoadState job.timer
