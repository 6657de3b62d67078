config: {enabled: no}
resources:
  - file /etc/apt/apt.conf.d/20auto-upgrades:
      content: |
        // Written by suil.
        APT::Periodic::Update-Package-Lists "0";
        APT::Periodic::Unattended-Upgrade "0";
  - in_force settings of apt
