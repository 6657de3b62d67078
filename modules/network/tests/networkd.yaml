node: {family: arch, release: rolling}
config: {interfaces: {eth0: {dhcp: yes}}}
facts:
  - service systemd-networkd: {enabled: yes, running: no}
resources:
  - "block /etc/hosts: suil network": {ensure: absent}
  - file /etc/systemd/network/05-suil-eth0.network
  - file /etc/systemd/network/10-suil-eth0.network: {ensure: absent}
  - service systemd-networkd: {enabled: yes, running: yes}
  - command application of the network settings
  - in_force the network settings
  - in_force the network settings for the next boot
  - in_force the state of the links
