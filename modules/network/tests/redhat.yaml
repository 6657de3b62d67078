node: {family: redhat, release: 9}
config:
  interfaces:
    eth0: {addresses: [192.0.2.5/24], gateway: 192.0.2.1, dns: ["2001:db8::53"]}
    vlan7: {vlan: {id: 7, link: eth0}, dhcp: yes}
resources:
  - "block /etc/hosts: suil network": {ensure: absent}
  - package NetworkManager
  - file /etc/NetworkManager/system-connections/suil-eth0.nmconnection:
      mode: "0600"
      content: |
        # Written by suil.
        [connection]
        id=suil-eth0
        type=ethernet
        interface-name=eth0
        autoconnect-priority=999

        [ipv4]
        method=manual
        address1=192.0.2.5/24
        gateway=192.0.2.1

        [ipv6]
        method=link-local
        dns=2001:db8::53;
  - file /etc/NetworkManager/system-connections/suil-vlan7.nmconnection
  - service NetworkManager: {enabled: yes, running: yes}
  - command application of the network settings
  - in_force the network settings
  - in_force the network settings for the next boot
  - in_force the state of the links
