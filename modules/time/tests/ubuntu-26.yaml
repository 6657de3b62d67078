about: the preferred pools of Ubuntu in sources.d do not win against the servers of the data
node: {id: ubuntu, release: 26}
config: {servers: [ntp.example.com]}
resources:
  - package chrony
  - package systemd-timesyncd: {ensure: absent}
  - file /etc/chrony/chrony.conf:
      content: |
        # Written by suil.
        server ntp.example.com iburst
        keyfile /etc/chrony/chrony.keys
        driftfile /var/lib/chrony/chrony.drift
        makestep 1 3
        rtcsync
        include /etc/chrony/conf.d/*.conf
  - service chrony
  - in_force settings of chrony that would be dropped
