config:
  interfaces:
    eth0:
      dhcp: yes
      addresses: ["2001:db8::5/64"]
      gateway: 192.0.2.1
      routes: [{to: "2001:db8:1::/48", via: "2001:db8::1"}, {to: "2001:db8:2::/48", via: "fe80::1"}]
facts:
  - file /etc/hosts: {content: "127.0.0.1 localhost\n"}
  - file /etc/network/interfaces: {content: "auto lo\n"}
resources:
  - "block /etc/hosts: suil network"
  - command refusal of stanzas that suil cannot take over
  - package ifupdown
  - directory /etc/network/interfaces.d
  - file /etc/network/suil-takeover
  - file /etc/network/interfaces.d/suil:
      content: |
        # Written by suil.
        source /etc/network/suil-takeover

        auto eth0
        iface eth0 inet dhcp
        iface eth0 inet6 static
            address 2001:db8::5/64
            up ip route replace default via 192.0.2.1
            up ip route replace 2001:db8:1::/48 via 2001:db8::1
            up ip route replace 2001:db8:2::/48 via fe80::1 dev eth0
  - command line `source` in /etc/network/interfaces
  - in_force the earlier settings of ifupdown
  - service networking
  - command application of the network settings
  - in_force the network settings
  - in_force the network settings for the next boot
  - in_force the state of the links
