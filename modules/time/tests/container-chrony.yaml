about: chrony can run in a container, if the data asks for it
node: {container: true}
config: {client: chrony}
resources:
  - package chrony
  - package systemd-timesyncd: {ensure: absent}
  - service chrony
  - command removal of the earlier time servers
