node: {family: arch, release: rolling}
config:
  backend: networkmanager
  interfaces:
    eth0: {dhcp: yes}
resources:
  - "block /etc/hosts: suil network": {ensure: absent}
  - package networkmanager
  - file /etc/NetworkManager/system-connections/suil-eth0.nmconnection
  - service NetworkManager
  - command application of the network settings
  - in_force the network settings
  - in_force the network settings for the next boot
  - in_force the state of the links
