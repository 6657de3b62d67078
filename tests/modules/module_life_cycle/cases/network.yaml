# A unit makes the cards `eth1` to `eth3` at each boot. `eth0` also has its address from outside.
before: |
  install_packages ifupdown
  echo 'show() { ip -o addr show dev $1; ip route show dev $1; ip -6 route show dev $1; }' >/root/functions
  echo 'next_start() { ifup -n --force $1 2>&1; }' >>/root/functions
  echo 'for n in 1 2 3; do ip link del eth$n; ip link add eth$n type veth peer name peer$n; ip link set peer$n up; done' >/root/cards
  printf '[Unit]\nDefaultDependencies=no\nBefore=networking.service\n[Service]\nType=oneshot\nExecStart=/bin/sh /root/cards\n[Install]\nWantedBy=sysinit.target\n' >/etc/systemd/system/cards.service
  systemctl enable --now cards
  cd /etc/network; echo 'nameserver 127.0.0.9' >/etc/resolv.conf
  printf 'auto eth2\niface eth2 inet static\n address 192.168.2.1/24\n' >interfaces.d/eth2.cfg; sed s/2.1/99.1/ interfaces.d/eth2.cfg >interfaces.d/eth2.bak
  cat >interfaces <<'END'
  source /etc/network/interfaces.d/*.cfg
  auto eth1 eth1:0
  iface eth1 inet static
      address 192.168.1.1
      netmask 255.255.255.0
      dns-nameservers 127.0.0.9
  iface eth1:0 inet static
      address 192.168.10.1/24
  END
  ifup -a; ip addr add 192.168.1.100/24 dev eth1 label eth1:vip
whole: has 192.168.10.1/24 show eth1; has 192.168.2.1/24 show eth2; lacks 192.168.99 show eth2; has 127.0.0.9 cat /etc/resolv.conf
steps:
  - run: printf '192.168.50.10 old DB\nfd00::10 db\n2001:0db8:0:0000::0007 six\n127.0.1.1 own\n' >>/etc/hosts
    data: "{modules: [network], network: {hosts: {db: 192.168.50.20, own: 192.168.50.21, six: '2001:db8::7'}}}"
    fails: ["^\nnote: `db` is 192.168.50.10 in /etc/hosts:"]
  - run: grep -v 192.168.50.10 /etc/hosts >/root/hosts; cat /root/hosts >/etc/hosts
    holds: has 192.168.50.20 getent ahostsv4 db; lacks 192.168.50.10 getent ahostsv4 db
  - data: "{modules: [network], network: {interfaces: {br1: {bridge: {interfaces: [eth1]}, addresses: [192.168.1.1/24]}}}}"
    fails: [has the alias eth1:0, were undone]
  - data: "{modules: [network], network: {interfaces: {br3: {bridge: {interfaces: [eth3]}, addresses: [192.168.4.1/24]}}}}"
    holds: has 192.168.4.1/24 show br3
  - data: "{modules: [network], network: {interfaces: {eth3: {addresses: [192.168.4.1/24]}}}}"
    holds: has 192.168.4.1/24 show eth3; lacks br3 ip link
  - data: |
      modules: [network]
      network:
        search: [example.com]
        interfaces:
          eth0: {addresses: [OWN_ADDRESS/16]}
          eth1:
            addresses: [192.168.1.2/24, 192.168.3.2/32, "fd00:1::5/64"]
            routes: [{to: "fd00:2::/64", via: "fd00:1::1"}, {to: "fd00:3::/64", via: "fe80::1"}, {to: 192.168.60.0/24, via: 192.168.50.1}]
    says: ["/etc/network/interfaces:5: address 192.168.1.1"]
    holds: |
      has 192.168.1.2/24 show eth1; lacks 192.168.1.1/24 show eth1; has eth1:vip show eth1
      has 'fd00:2::/64 via fd00:1::1' show eth1; has 'fd00:3::/64 via fe80::1' show eth1; has '192.168.60.0/24 via 192.168.50.1' show eth1
  - run: printf '[Match]\nName=eth0\n' >/etc/systemd/network/unused.network; systemctl disable systemd-networkd; printf 'auto eth0\niface eth0 inet6 auto\niface eth0 inet manual\n' >>/etc/network/interfaces
    data: "{modules: [network], network: {search: [example.com], interfaces: {eth3: {addresses: [192.168.4.1/24]}}}}"
    fails: ["`eth0` would not get its address at the next boot", were undone]
    holds: has OWN_ADDRESS ifquery eth0; has 192.168.1.2/ next_start eth1; lacks 192.168.1.1/ next_start eth1
  - run: sed -i /eth0/d /etc/network/interfaces; printf 'auto eth0\niface eth0 inet static\n address OWN_ADDRESS/16\n pre-up ip addr flush dev eth0\n' >>/etc/network/interfaces
    holds: has 192.168.4.1/24 show eth3; has 192.168.1.1/ next_start eth1; has example.com cat /etc/resolv.conf
  - run: sed -i 's|^ address OWN_ADDRESS/16| address 192.168.60.2/24\n up ip addr add OWN_ADDRESS/16 dev eth0|' /etc/network/interfaces
    data: "{modules: [network], network: {search: [example.com], interfaces: {eth0: {addresses: [192.168.60.2/24]}, eth3: {addresses: [192.168.4.1/24]}}}}"
    fails: [were undone]
  - data: "{modules: [network], network: {search: [example.com], interfaces: {eth3: {addresses: [192.168.4.1/24]}}}}"
    holds: has 192.168.4.1/24 show eth3; has 192.168.1.1/ next_start eth1
