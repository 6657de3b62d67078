config:
  lines: [192.0.2.11 web-01.example.com]
facts:
  - file /etc/hosts: {content: "127.0.0.1 localhost\n"}
resources:
  - "block /etc/hosts: hosts of this workspace"
