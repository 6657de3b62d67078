node: {family: arch, release: rolling}
config: {interfaces: {eth0: {addresses: [192.0.2.5/32, 198.51.100.5/24, "2001:db8:0:1::5/64"], gateway: 203.0.113.1, routes: [{to: "::/0", via: "2001:db8:0:ff::1"}, {to: "fd00::/8", via: "2001:DB8::1:0:0:0:1"}, {to: 10.0.0.0/8, via: 198.51.100.1}]}}}
facts:
  - service systemd-networkd: {enabled: yes, running: yes}
resources:
  - "block /etc/hosts: suil network"
  - file /etc/systemd/network/05-suil-eth0.network:
      content: |
        # Written by suil.
        [Match]
        Name=eth0

        [Network]
        DHCP=no
        Address=192.0.2.5/32
        Address=198.51.100.5/24
        Address=2001:db8:0:1::5/64

        [Route]
        Gateway=203.0.113.1
        GatewayOnLink=yes

        [Route]
        Destination=::/0
        Gateway=2001:db8:0:ff::1
        GatewayOnLink=yes

        [Route]
        Destination=fd00::/8
        Gateway=2001:DB8::1:0:0:0:1

        [Route]
        Destination=10.0.0.0/8
        Gateway=198.51.100.1
  - file /etc/systemd/network/10-suil-eth0.network
  - service systemd-networkd
  - command application of the network settings
  - in_force the network settings
  - in_force the network settings for the next boot
  - in_force the state of the links
