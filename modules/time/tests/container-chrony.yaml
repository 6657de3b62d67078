about: chrony can run in a container, if the data asks for it
node: {container: true}
config: {client: chrony}
resources:
  - timezone Etc/UTC
  - package chrony
  - package systemd-timesyncd: {ensure: absent}
  - file /etc/chrony/chrony.conf
  - service chrony
