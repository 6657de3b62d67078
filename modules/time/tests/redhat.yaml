node: {family: redhat, release: 8}
config:
  servers: [ntp.example.com]
resources:
  - package chrony
  - file /etc/chrony.conf:
      content: |
        # Written by suil.
        server ntp.example.com iburst
        keyfile /etc/chrony.keys
        driftfile /var/lib/chrony/drift
        makestep 1 3
        rtcsync
        confdir /etc/chrony.conf.d
  - service chronyd: {enabled: true, running: true}
  - in_force settings of chrony that would be dropped
