node: {family: redhat, release: 9, name: db-01.example.com, role: db}
config:
  own_files: [/etc/motd.d/cockpit]
facts:
  - file /etc/motd: {content: "db-01.example.com (db)\n"}
resources:
  - file /etc/motd
operations: []
