about: jails read their log files, although the package sends all of them to the journal
node: {id: ubuntu, release: 24}
config: {jails: {nginx-http-auth: {}}}
resources:
  - package nftables
  - package fail2ban
  - package netbase
  - package python3-systemd
  - file /etc/fail2ban/jail.d/suil.local:
      content: |
        # Written by suil.
        [DEFAULT]
        maxretry = 5
        findtime = 10m
        bantime = 1h
        banaction = nftables-multiport
        banaction_allports = nftables-allports
        # Services that log to the journal. Without rsyslog they have no other log.
        default_backend = systemd
        mysql_backend = auto
        backend = auto

        [nginx-http-auth]
        enabled = true

        [sshd]
        enabled = false
  - service fail2ban
  - in_force jails of fail2ban
  - in_force jails of fail2ban that the data does not name
  - in_force earlier defaults of fail2ban
  - in_force actions of the jails of fail2ban
