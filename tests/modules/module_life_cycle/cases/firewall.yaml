# `box` stands for a container behind the bridge of Docker, `inner` for a host behind the node, and `far` for any other host.
before: |
  install_packages nftables curl python3-minimal python3 iproute2
  cat >/root/network <<'END'
  for pair in box:docker0:1 inner:lan0:2 far:wan0:3; do
    name=${pair%%:*} link=${pair#*:} link=${link%:*} net=172.30.${pair##*:}
    ip netns add $name; ip link add $link type veth peer eth0 netns $name; ip addr add $net.1/24 dev $link; ip link set $link up
    ip -n $name addr add $net.2/24 dev eth0; ip -n $name link set eth0 up
    [ $name = far ] || ip -n $name route add default via $net.1
    systemd-run -q ip netns exec $name python3 -m http.server -d /srv 80
  done
  systemd-run -q python3 -m http.server -d /srv 9000
  echo 1 >/proc/sys/net/ipv4/ip_forward
  nft 'table ip docker { chain p { type nat hook prerouting priority -100; tcp dport { 8080, 8081 } dnat to 172.30.1.2:80; }; }'
  for address in 172.30.1.2 172.30.2.2 172.30.3.2 localhost:9000; do until curl -so /dev/null $address; do sleep 0.2; done; done
  END
  echo 'reach() { ip netns exec $1 curl -s -m 2 $2/word || echo closed; }' >/root/functions
  echo open >/srv/word; sh -e /root/network
whole: "[ -e /run/netns/box ] || sh -e /root/network; has 8081 nft list table ip docker"
steps:
  - run: |
      cat >/etc/nftables.conf <<'END'
      table inet filter {
        chain input { type filter hook input priority 0; policy drop; ct state established accept; ip saddr 192.0.2.9 drop; tcp dport { 22, 8000-8090 } accept; ip saddr 192.0.2.0/24 tcp dport 9001 accept; }
        chain output { type filter hook output priority 0; oif lo accept; }
        chain forward { type filter hook forward priority 0; policy drop; }
      }
      table ip vpn { chain post { type nat hook postrouting priority 100; ip saddr 10.8.0.0/24 masquerade; }; }
      END
      systemctl enable nftables; nft -f /etc/nftables.conf
    data: "{modules: [firewall], firewall: {allow: [{port: 8080}, {port: 9001}]}}"
    fails: ["table ip vpn, chain post: ip saddr 10.8.0.0/24 masquerade", "does not change `file /etc/nftables.conf`"]
    holds: has masquerade cat /etc/nftables.conf; lacks suil nft list tables
  - run: |
      sed -i /vpn/d /etc/nftables.conf; install_packages ufw; ufw deny from 192.0.2.8; ufw allow 22/tcp; sed -i 's/^ENABLED=no/ENABLED="yes"/' /etc/ufw/ufw.conf
      printf '*nat\n-A POSTROUTING -s 10.9.0.0/24 -j MASQUERADE\nCOMMIT\n' >>/etc/ufw/before.rules
    fails: ["-A POSTROUTING -s 10.9.0.0/24 -j MASQUERADE\nnote: so suil does not change"]
  - run: sed -i /MASQUERADE/d /etc/ufw/before.rules
    take_over: nftables
    says: ["deny any any 0.0.0.0/0 any 192.0.2.8 in\nnote: /etc/default/ufw", "chain input: ip saddr 192.0.2.9 drop", "chain forward: policy drop"]
    fails: [9000/tcp of python3, "note: the TCP port `9001` stays closed: chain input of table inet filter drops it\nhelp"]
    holds: is ENABLED=no grep ^ENABLED /etc/ufw/ufw.conf
  - run: nft delete table inet filter
    data: "{modules: [firewall], firewall: {allow: [{port: 8080, from: 172.30.3.0/24}]}}"
    holds: |
      is open reach far 172.30.3.1:8080; is closed reach inner 172.30.2.1:8080; is closed reach far 172.30.3.1:8081
      is closed reach far 172.30.3.1:9000; is closed reach inner 172.30.3.2
  - run: ip -6 route add default via fe80::1 dev wan0 proto ra
    data: "{modules: [firewall], firewall: {forwarding: [{from: 'fd00:2::/64'}]}}"
    says: [wan0 gets the route from router advertisements]
  # The service stays, so it must start and stop as before.
  - data: "modules: []"
    prune: yes
    holds: systemctl daemon-reload; systemctl restart nftables; is closed reach far 172.30.3.1:9000
  - data: |
      modules: [firewall]
      firewall:
        forward: drop
        forwarding: [{from: 172.30.2.0/24, masquerade: yes}]
        redirect: [{port: 2080, to: 172.30.2.2, to_port: 80}]
    holds: |
      [ -e /run/netns/box ] || sh -e /root/network
      is open reach inner 172.30.3.2; is open reach far 172.30.3.1:2080; is closed reach box 172.30.2.2; is closed reach far 172.30.3.1:8080
