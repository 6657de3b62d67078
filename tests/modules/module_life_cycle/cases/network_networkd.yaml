# The file of an administrator counts again after the module has left the data. A unit makes the cards at each boot.
before: |
  echo 'show() { ip -o addr show dev $1; }' >/root/functions
  echo 'ip link del br0; for n in 1 2 3; do ip link del eth$n; ip link add eth$n type veth peer name peer$n; ip link set peer$n up; done' >/root/cards
  printf '[Unit]\nDefaultDependencies=no\nBefore=systemd-networkd.service\n[Service]\nType=oneshot\nExecStart=/bin/sh /root/cards\n[Install]\nWantedBy=sysinit.target\n' >/etc/systemd/system/cards.service
  systemctl enable --now cards
  printf '[Match]\nName=eth1\n[Network]\nAddress=192.168.1.1/24\n' >/etc/systemd/network/10-eth1.network
  systemctl enable --now systemd-networkd
whole: systemctl is-enabled systemd-networkd; test -f /etc/systemd/network/10-eth1.network
steps:
  - data: "{modules: [network], network: {backend: networkd, interfaces: {eth1: {addresses: [192.168.1.2/24], mtu: 1400}}}}"
    holds: is 1400 cat /sys/class/net/eth1/mtu
  - data: "{modules: [network], network: {backend: networkd, interfaces: {eth1: {addresses: [192.168.1.2/24]}}}}"
    holds: is 1500 cat /sys/class/net/eth1/mtu
  - data: "{modules: [network], network: {backend: networkd, interfaces: {eth1: {addresses: [192.168.1.2/24]}}}}"
    restart: yes
    holds: soon has 192.168.1.2/24 show eth1; lacks 192.168.1.1/24 show eth1
  - data: "modules: []"
    prune: yes
    restart: yes
    holds: soon has 192.168.1.1/24 show eth1; lacks 192.168.1.2/24 show eth1
