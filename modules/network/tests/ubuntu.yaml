node: {id: ubuntu, release: 24}
config:
  interfaces:
    eth0: {addresses: [192.0.2.5/24], gateway: 192.0.2.1, dns: [192.0.2.53], mtu: 1400}
    br0: {bridge: {interfaces: [eth1]}}
resources:
  - "block /etc/hosts: suil network": {ensure: absent}
  - package netplan.io
  - file /etc/netplan/90-suil.yaml:
      mode: "0600"
      content: |
        # Written by suil.
        network:
          version: 2
          ethernets:
            eth0:
              dhcp4: false
              mtu: 1400
              addresses: ["192.0.2.5/24"]
              routes:
                - {to: "0.0.0.0/0", via: "192.0.2.1"}
              nameservers:
                addresses: ["192.0.2.53"]
            eth1:
              dhcp4: false
          bridges:
            br0:
              dhcp4: true
              interfaces: [eth1]
  - command application of the network settings
  - in_force the network settings
  - in_force the network settings for the next boot
  - in_force the state of the links
