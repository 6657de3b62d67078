node: {family: redhat, release: 9}
config:
  files:
    /etc/app.conf: {content: "a = 0\n", validate: "grep -q a %s"}
  lines:
    - {file: /etc/chrony.conf, line: makestep 1 3, match: ^makestep, validate: "chronyd -p -f %s", restart: [chronyd]}
facts:
  - file /etc/chrony.conf: {content: "makestep 1 1\n"}
  - service chronyd: {running: yes}
operations: [write /etc/app.conf, set a line in /etc/chrony.conf, restart chronyd]
