# It covers `packages`, `accounts`, `ssh`, `sysctl` and `motd`.
before: |
  useradd -m -s /bin/bash -G adm anna; echo kept >/home/anna/a
  echo 'PasswordAuthentication yes' >/etc/ssh/sshd_config.d/00-local.conf; systemctl reload ssh
whole: is kept cat /home/anna/a; has adm id -Gn anna; has /bin/bash getent passwd anna
steps:
  - data: |
      modules: [base]
      packages: {install: [fleet-tool]}
      accounts: {users: [{name: anna, groups: [mail]}]}
      sysctl: {parameters: {net.core.somaxconn: 777}}
      motd: {text: first}
    holds: has 'passwordauthentication no' sshd -T; has mail id -Gn anna; is 777 cat /proc/sys/net/core/somaxconn; has ii dpkg -l fleet-tool
  - run: cd /etc/ssh; printf 'Match User anna\n  PasswordAuthentication yes\n' >site.conf; echo 'Include site*.conf' >>sshd_config
    says: ["`PasswordAuthentication yes` for `Match User anna`"]
    holds: has 'passwordauthentication yes' sshd -T -C user=anna
  - data: |
      modules: [base]
      accounts: {users: [{name: anna}]}
      sysctl: {parameters: {net.core.somaxconn: 888}}
    prune: yes
    holds: |
      has 'passwordauthentication no' sshd -T; lacks mail id -Gn anna; is 888 cat /proc/sys/net/core/somaxconn
      lacks first cat /etc/motd; [ ! -e /usr/share/fleet-tool ]
