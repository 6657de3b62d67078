node: {ssh_port: 2222}
config:
  jails:
    sshd: {}
    nginx-http-auth: {maxretry: "3"}
  ignore: [192.0.2.0/24]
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
        ignoreip = 127.0.0.1/8 ::1 192.0.2.0/24
        banaction = nftables-multiport
        banaction_allports = nftables-allports
        # Services that log to the journal. Without rsyslog they have no other log.
        default_backend = systemd
        mysql_backend = auto

        [sshd]
        enabled = true
        port = ssh,2222

        [nginx-http-auth]
        enabled = true
        maxretry = 3
  - service fail2ban: {enabled: yes, running: yes}
  - in_force jails of fail2ban
  - in_force addresses that fail2ban ignores
  - in_force jails of fail2ban that the data does not name
  - in_force earlier defaults of fail2ban
  - in_force actions of the jails of fail2ban
