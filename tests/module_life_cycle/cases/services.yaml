before: |
  install_packages rsyslog
  printf '[Socket]\nListenStream=7777\n[Install]\nWantedBy=sockets.target\n' >/etc/systemd/system/demo.socket
  printf '[Service]\nExecStart=sleep infinity\n[Install]\nWantedBy=multi-user.target\n' >/etc/systemd/system/demo.service
  systemctl enable --now demo.socket demo.service
  systemd-run -q sh -c 'while sleep 0.05; do logger busy; done'
whole: "[ -s /etc/systemd/system/demo.socket ]"
steps:
  - data: "{modules: [services], services: {units: {demo: disabled, rsyslog: masked}}}"
    fails: ["`demo.socket` starts `demo.service`"]
    holds: "! systemctl is-active rsyslog || exit"
  - run: systemctl stop demo.socket
    fails: ["`demo.socket` starts `demo.service`"]
  - data: "{modules: [services], services: {units: {demo.socket: enabled, demo: disabled}}}"
    holds: has :7777 ss -ltn
  - data: "{modules: [services], services: {units: {demo.socket: disabled, demo: disabled, rsyslog: enabled}}}"
    holds: lacks :7777 ss -ltn; is active systemctl is-active rsyslog
