config:
  package dnsmasq: {version: 1.10}
  file /etc/office.conf: {content: no, mode: 0640}
resources:
  - package dnsmasq: {version: "1.10"}
  - file /etc/office.conf: {mode: "0640"}
