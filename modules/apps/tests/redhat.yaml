node: {family: redhat, release: 9}
config:
  items: [{name: tool, url: "https://example.com/tool-amd64", sha256: 1b31c24c216a1e63aac821dbf5e4622a0216f0003ab1d3bdc211b1915446633a, run: ./tool}]
resources:
  - package curl
  - package acl
  - user tool
  - directory /opt/tool
  - directory /var/lib/tool: {mode: "0750"}
  - in_force readers of tool
  - directory /opt/tool/1b31c24c216a
  - download /opt/tool/1b31c24c216a/tool: {mode: "0755"}
  - link /opt/tool/current
  - command give /var/lib/tool to tool
  - unit tool.service
  - directory /etc/systemd/system/tool.service.d
  - unit tool.service.d/suil.conf
  - service tool
  - old_releases /opt/tool
  - in_force settings of tool.service
