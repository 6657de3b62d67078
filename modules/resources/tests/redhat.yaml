node: {family: redhat, release: 9}
config:
  "setting /etc/dnf/dnf.conf: [main] best": {value: no, create: yes}
resources:
  - "setting /etc/dnf/dnf.conf: [main] best"
