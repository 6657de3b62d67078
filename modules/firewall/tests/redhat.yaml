node: {family: redhat, release: 9}
config: {incoming: accept, forward: drop, ping: no}
resources:
  - package nftables
  - unit nftables.service.d/suil.conf
  - file /etc/sysconfig/nftables.conf
  - service nftables
  - command load of the firewall's rules
  - command stop of ufw
  - command stop of firewalld
  - in_force the rules of the earlier firewall
  - in_force the jails of fail2ban that need ufw
  - in_force the jails of fail2ban that need firewalld
  - in_force the new firewall would admit more than the present one
