config:
  zone: Europe/Prague
  servers: [ntp1.example.com, "2001:db8::123", 192.0.2.123]
facts:
  - package systemd-timesyncd
  - service systemd-timesyncd: {enabled: yes, running: yes}
resources:
  - timezone Europe/Prague
  - package systemd-timesyncd
  - package chrony: {ensure: absent}
  - directory /etc/systemd/timesyncd.conf.d
  - file /etc/systemd/timesyncd.conf.d/suil.conf:
      content: |
        # Written by suil.
        [Time]
        NTP=ntp1.example.com 2001:db8::123 192.0.2.123
  - service systemd-timesyncd
  - in_force settings of chrony that would be dropped
