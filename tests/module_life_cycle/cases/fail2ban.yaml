before: |
  install_packages fail2ban nftables python3-systemd netbase
  printf '[sshd]\nbackend = systemd\nmaxretry = 9\n' >/etc/fail2ban/jail.local
whole: has systemd cat /etc/fail2ban/jail.local
steps:
  - data: "{modules: [fail2ban], fail2ban: {retries: 4}}"
    fails: ["`sshd.maxretry` is `9`, not `4`, because of /etc/fail2ban/jail.local:3"]
  - run: sed -i /maxretry/d /etc/fail2ban/jail.local; systemctl restart fail2ban; sleep 3; fail2ban-client set sshd banip 192.0.2.7
    holds: is 4 fail2ban-client get sshd maxretry
  - data: "{modules: [ssh, fail2ban], ssh: {port: [22, 2222]}}"
    holds: |
      timeout 30 sh -c 'until nft list ruleset | grep -q 192.0.2.7; do sleep 0.5; done'
      has '22, 2222' nft list ruleset; is 5 fail2ban-client get sshd maxretry
