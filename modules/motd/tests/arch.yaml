node: {family: arch, release: rolling, name: db-01.example.com, role: db}
config: {}
resources:
  - file /etc/motd: {content: "db-01.example.com (db)\n"}
