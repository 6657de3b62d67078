node: {family: redhat, release: 9}
resources:
  - in_force EPEL for fail2ban-server
  - command enable EPEL for fail2ban-server
  - package nftables
  - package fail2ban-server
  - file /etc/fail2ban/jail.d/suil.local
  - service fail2ban
  - in_force jails of fail2ban that the data does not name
  - in_force earlier defaults of fail2ban
  - in_force actions of the jails of fail2ban
