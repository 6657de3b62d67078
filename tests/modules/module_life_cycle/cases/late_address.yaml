# A unit adds an address late in the boot, as DHCP does.
before: |
  # On purpose: a service that does not wait for the address starts in this time.
  printf '[Unit]\nBefore=network-online.target\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStartPre=sleep 15\nExecStart=ip addr add 192.168.7.1/32 dev lo\nExecStop=ip addr del 192.168.7.1/32 dev lo\n[Install]\nWantedBy=multi-user.target\n' >/etc/systemd/system/late.service
  systemctl enable --now late
whole: has 192.168.7.1 ip addr
steps:
  - data: |
      modules: [postgresql, mariadb, valkey, metrics, ssh]
      postgresql: {listen: [localhost, 192.168.7.1]}
      mariadb: {listen: 192.168.7.1}
      valkey: {listen: [127.0.0.1, 192.168.7.1], password: SECRET(a-secret)}
      metrics: {listen: "192.168.7.1:9100"}
      ssh: {options: {ListenAddress: OWN_ADDRESS}}
    take_over: ssh
    holds: for port in 5432 3306 6379 9100; do has "192.168.7.1:$port " ss -ltn; done; has network-online systemctl show -p After ssh
