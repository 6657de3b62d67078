node: {family: suse, release: 15}
config: {servers: [ntp.example.com]}
resources:
  - package chrony
  - file /etc/chrony.conf
  - service chronyd: {enabled: true, running: true}
  - in_force settings of chrony that would be dropped
