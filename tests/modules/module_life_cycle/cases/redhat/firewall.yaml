# The installer's firewalld, with ports opened in the usual ways, and EPEL's fail2ban, which bans through it and stops along with it.
before: |
  install_packages epel-release; install_packages fail2ban nginx
  printf '[sshd]\nenabled = true\nbantime = 1h\n' >/etc/fail2ban/jail.local; systemctl enable --now fail2ban nginx
  printf '[Service]\nExecStart=python3 -m http.server -d /srv %%i\n[Install]\nWantedBy=multi-user.target\n' >/etc/systemd/system/web@.service
  systemctl enable --now web@8080 web@8081 web@8082; echo open >/srv/word
  firewall-cmd --permanent --add-service http; firewall-cmd --permanent --add-port 8079-8080/tcp
  firewall-cmd --permanent --add-rich-rule 'rule family=ipv4 source address=172.30.3.0/24 port port=8081 protocol=tcp accept'
  firewall-cmd --reload; soon fail2ban-client set sshd banip 198.51.100.9
  cat >/root/functions <<'END'
  reach() {
    if [ ! -e /run/netns/far ]; then
      ip netns add far; ip link add wan0 type veth peer eth0 netns far; ip addr add 172.30.3.1/24 dev wan0; ip link set wan0 up
      ip -n far addr add 172.30.3.2/24 dev eth0; ip -n far link set eth0 up
    fi
    ip netns exec far curl -s -m 2 172.30.3.1:$1/word || echo closed
  }
  END
whole: |
  soon fail2ban-client status sshd; soon has 198.51.100.9 nft list ruleset; fail2ban-client set sshd banip 198.51.100.7
  soon has 198.51.100.7 nft list ruleset; fail2ban-client unban 198.51.100.7
  soon is open reach 8080; is closed reach 8082
steps:
  - data: "{modules: [firewall, fail2ban]}"
    fails:
      - "firewalld allows 80/tcp of nginx\n"
      - "firewalld allows 8080/tcp of python3\n"
      - "firewalld allows 8081/tcp of python3, but only from 172.30.3.0/24\n"
    holds: is running firewall-cmd --state
  # Every address of a trusted zone reaches all ports.
  - run: firewall-cmd --zone trusted --add-source 192.0.2.0/24
    data: "{modules: [firewall, fail2ban], firewall: {allow: [{port: 80}, {port: 8080}, {port: 8081}]}}"
    fails: ["firewalld allows 8082/tcp of python3, but only from 192.0.2.0/24\n", Give a limited port its `from`]
  - data: "{modules: [firewall], firewall: {allow: [{port: 80}, {port: 8080}, {port: 8081}], extra: ip saddr 192.0.2.0/24 accept}}"
    fails: ["the jail `sshd` bans through firewalld, because of /etc/fail2ban/jail.d/00-firewalld.conf"]
    holds: is running firewall-cmd --state
  # As the message advises. fail2ban is not in the data, and reads the file at its next start.
  - run: sed -i 's/firewallcmd-rich-rules/nftables-multiport/' /etc/fail2ban/jail.d/00-firewalld.conf
    take_over: nftables
    says: ["fail2ban  · with firewalld, and suil starts it again"]
  - data: "{modules: [firewall, fail2ban], firewall: {allow: [{port: 80}, {port: 8080}, {port: 8081}]}}"
    holds: lacks firewalld nft list tables; is open reach 8081; is disabled systemctl show -P UnitFileState firewalld
