node: {family: debian, release: 13}
config:
  client: chrony
facts:
  - package systemd-timesyncd
resources:
  - package chrony
  - package systemd-timesyncd: {ensure: absent}
  - service chrony
  - command removal of the earlier time servers
