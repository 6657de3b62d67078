config: {at: "4:30", exclude: ["^postgresql"], reboot: "05:00"}
resources:
  - package unattended-upgrades
  - file /etc/apt/apt.conf.d/20auto-upgrades: {mode: "0644"}
  - file /etc/apt/apt.conf.d/52suil-unattended-upgrades:
      content: |
        // Written by suil. apt joins the lists of all files, so only a cleared list is exact.
        #clear Unattended-Upgrade::Origins-Pattern;
        #clear Unattended-Upgrade::Allowed-Origins;
        Unattended-Upgrade::Origins-Pattern {
            "origin=Debian,codename=${distro_codename}-security,label=Debian-Security";
        };
        Unattended-Upgrade::Package-Blacklist {
            "^postgresql";
        };
        Unattended-Upgrade::Automatic-Reboot "true";
        Unattended-Upgrade::Automatic-Reboot-Time "05:00";
  - service apt-daily.timer: {enabled: yes, running: yes}
  - command systemctl stop apt-daily-upgrade.timer to reschedule it
  - unit apt-daily-upgrade.timer.d/suil.conf
  - service apt-daily-upgrade.timer: {enabled: yes, running: yes}
  - in_force settings of apt
