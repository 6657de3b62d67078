# suil takes interfaces over from the stanzas of an administrator, and gives them back. A unit makes the cards at each boot.
before: |
  install_packages ifupdown bridge-utils
  echo 'show() { ip -o addr show dev $1; }' >/root/functions
  echo 'ip link del br0; for n in 1 2 3; do ip link del eth$n; ip link add eth$n type veth peer name peer$n; ip link set peer$n up; done' >/root/cards
  printf '[Unit]\nDefaultDependencies=no\nBefore=networking.service\n[Service]\nType=oneshot\nExecStart=/bin/sh /root/cards\n[Install]\nWantedBy=sysinit.target\n' >/etc/systemd/system/cards.service
  systemctl enable --now cards
  cd /etc/network
  printf 'auto eth3\niface eth3 inet static\n address \\\n  192.168.3.1/24\n' >interfaces.d/50-cloud-init
  cat >interfaces <<'END'
  auto eth1 eth1:0 br0
  iface eth1 inet static
      address 192.168.1.1/24
  iface eth1 inet6 static
      address fd00:1::1/64
      dad-attempts 0
  iface eth1:0 inet static
      address 192.168.10.1/24
  iface br0 inet static
      address 192.168.2.1/24
      bridge_ports eth2
      bridge_maxwait 0
  source-directory interfaces.d
  END
  ifup -a; sha256sum $PWD/interfaces $PWD/interfaces.d/* >/root/sums
whole: sha256sum -c /root/sums; has 192.168.10.1/24 show eth1; has br0 readlink /sys/class/net/eth2/master
steps:
  - run: printf 'mapping eth[3-9]\n script /bin/echo\n' >/etc/network/interfaces.d/roaming
    data: &all |
      modules: [network]
      network:
        interfaces:
          eth1: {addresses: [192.168.1.2/24]}
          eth3: {addresses: [192.168.3.2/24]}
          br0: {addresses: [192.168.2.2/24], bridge: {interfaces: [eth2]}}
    fails: ["/etc/network/interfaces.d/roaming:1: `mapping eth[3-9]` selects different settings for eth3"]
    holds: lacks suil ls -R /etc/network
  - run: rm /etc/network/interfaces.d/roaming; ip route add 10.60.0.0/16 via 192.168.1.253
    says: ["/etc/network/interfaces:11: bridge_ports eth2", "/etc/network/interfaces.d/50-cloud-init:3: address"]
    holds: &taken |
      for link in eth1:1 br0:2 eth3:3; do has 192.168.${link#*:}.2/24 show ${link%:*}; lacks 192.168.${link#*:}.1/24 show ${link%:*}; done
      has fd00:1::1/64 show eth1
  - holds: has 192.168.1.253 ip route show 10.60.0.0/16
  - {restart: yes, holds: *taken}
  # A stanza that stays in force changes, and then goes.
  - run: printf 'iface eth3 inet6 static\n address fd00:3::1/64\n dad-attempts 0\n' >/etc/network/interfaces.d/six
    holds: has fd00:3::1/64 show eth3
  - run: rm /etc/network/interfaces.d/six
    holds: lacks fd00:3::1/64 show eth3
  - data: "{modules: [network], network: {interfaces: {eth1: {addresses: [192.168.1.2/24], mtu: 1400}}}}"
    holds: is 1400 cat /sys/class/net/eth1/mtu
  - data: "{modules: [network], network: {interfaces: {eth1: {addresses: [192.168.1.2/24]}}}}"
    holds: is 1500 cat /sys/class/net/eth1/mtu
  # Only a route, on a link whose address comes from another stanza.
  - data: "{modules: [network], network: {interfaces: {eth3: {dhcp: no, routes: [{to: 10.70.0.0/16, via: 192.168.3.254}]}}}}"
    holds: &routed has 192.168.3.1/24 show eth3; has 192.168.3.254 ip route get 10.70.0.1
  - {restart: yes, holds: *routed}
  - data: "{modules: [network], network: {interfaces: {eth1: {addresses: [192.168.1.2/24]}}}}"
    restart: yes
    holds: has 192.168.1.2/24 show eth1; has 192.168.2.1/24 show br0; has 192.168.3.1/24 show eth3; lacks 192.168.3.2/24 show eth3
  - {data: *all, holds: *taken}
  - data: "modules: []"
    prune: yes
    restart: yes
    holds: |
      for link in eth1:1 br0:2 eth3:3; do has 192.168.${link#*:}.1/24 show ${link%:*}; lacks 192.168.${link#*:}.2/24 show ${link%:*}; done
      has fd00:1::1/64 show eth1; systemctl is-active networking
