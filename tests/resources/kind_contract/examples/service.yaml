node: services
before: |
  systemctl -q unmask app; systemctl -q disable --now app 2>/dev/null || true
  printf '[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=sh -c "echo start >>/srv/c/log"\nExecReload=sh -c "echo reload >>/srv/c/log"\n[Install]\nWantedBy=multi-user.target\n' >/lib/systemd/system/app.service
  sed 's/^ExecStart=.*/ExecStart=false/' /lib/systemd/system/app.service >/lib/systemd/system/bad.service
  systemctl daemon-reload
beside: file("/srv/c/conf", content = "a")
attributes: {name: app, running: true}
holds: is active systemctl is-active app
changes:
  reload_on: {to: [file /srv/c/conf], before: rm /srv/c/conf /srv/c/log, holds: is reload cat /srv/c/log}
  enabled: {to: true, shown: enable, holds: is enabled systemctl is-enabled app}
  restart_on: {to: [file /srv/c/conf], before: rm /srv/c/conf /srv/c/log, holds: is start cat /srv/c/log}
  check: {to: touch /srv/c/checked, before: rm /srv/c/conf, shown: restart, holds: "[ -e /srv/c/checked ]"}
  settings: it is only read before a takeover
  given_settings: it only shortens the list of a takeover
  settings_help: it is only a part of a message
  public_settings: it only decides what the list of a takeover shows
  watch_time: {to: 7, before: rm /srv/c/conf, shown: restart, holds: "[ $(($(date +%s) - $(stat -c %Y /srv/c/log))) -ge 6 ]"}
  ready: {to: {run: touch /srv/c/probed}, before: rm /srv/c/conf, shown: restart, holds: "[ -e /srv/c/probed ]"}
  running: {to: false, shown: stop, holds: "! systemctl is-active app"}
  masked: {to: true, with: {enabled: null}, shown: mask, holds: "! systemctl start app"}
texts:
  check: it is code for sh
  settings: it is code for sh
  restart_on: a resource that does not exist never changes
  reload_on: a resource that does not exist never changes
in_the_way: it has no path
failure: {with: {name: bad, enabled: true}}
gone: "! systemctl is-active app"
undo_ignores: "/srv/c/log\n/srv/c/checked\n/srv/c/probed"
