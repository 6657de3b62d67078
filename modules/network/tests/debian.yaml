config:
  search: [example.com]
  hosts: {db.example.com: 192.0.2.9}
  interfaces:
    eth0: {addresses: [192.0.2.5/24, "2001:db8::5/64", 192.0.2.6/24], gateway: 192.0.2.1, dns: [192.0.2.53]}
    eth0.7: {vlan: {id: 7, link: eth0}}
    bond0: {bond: {interfaces: [eth1, eth2], mode: 802.3ad}, addresses: [198.51.100.5/24]}
facts:
  - file /etc/hosts: {content: "127.0.0.1 localhost\n"}
  - file /etc/network/interfaces: {content: "auto lo\n"}
resources:
  - "block /etc/hosts: suil network": {content: "192.0.2.9 db.example.com\n"}
  - in_force /etc/hosts for the next boot
  - in_force names in /etc/hosts
  - command refusal of stanzas that suil cannot take over
  - package ifupdown
  - package resolvconf
  - directory /etc/network/interfaces.d
  - file /etc/network/suil-takeover
  - file /etc/network/interfaces.d/suil:
      content: |
        # Written by suil.
        source /etc/network/suil-takeover

        auto eth0
        iface eth0 inet static
            address 192.0.2.5/24
            gateway 192.0.2.1
            dns-nameservers 192.0.2.53
            dns-search example.com
        iface eth0 inet6 static
            address 2001:db8::5/64
        iface eth0 inet static
            address 192.0.2.6/24

        auto eth1
        iface eth1 inet manual

        auto eth2
        iface eth2 inet manual

        auto bond0
        iface bond0 inet static
            address 198.51.100.5/24
            dns-search example.com
            pre-up ip link add bond0 type bond mode 802.3ad miimon 100 || true
            pre-up ip link set eth1 down master bond0
            pre-up ip link set eth1 up
            pre-up ip link set eth2 down master bond0
            pre-up ip link set eth2 up
            post-down ip link del bond0 || true

        auto eth0.7
        iface eth0.7 inet dhcp
            dns-search example.com
            pre-up ip link add link eth0 name eth0.7 type vlan id 7 || true
            post-down ip link del eth0.7 || true
  - command line `source` in /etc/network/interfaces
  - in_force the earlier settings of ifupdown
  - service networking: {enabled: yes}
  - command application of the network settings
  - in_force the network settings
  - in_force the network settings for the next boot
  - in_force the state of the links
