about: the packages of a relative have the origins of its base
node: {id: linuxmint, release: 24}
config: {}
resources:
  - package unattended-upgrades
  - file /etc/apt/apt.conf.d/20auto-upgrades
  - file /etc/apt/apt.conf.d/52suil-unattended-upgrades:
      content: |
        // Written by suil. apt joins the lists of all files, so only a cleared list is exact.
        #clear Unattended-Upgrade::Origins-Pattern;
        #clear Unattended-Upgrade::Allowed-Origins;
        Unattended-Upgrade::Allowed-Origins {
            "Ubuntu:noble";
            "Ubuntu:noble-security";
            "UbuntuESMApps:noble-apps-security";
            "UbuntuESM:noble-infra-security";
        };
        Unattended-Upgrade::Automatic-Reboot "false";
  - service apt-daily.timer
  - command systemctl stop apt-daily-upgrade.timer to reschedule it
  - unit apt-daily-upgrade.timer.d/suil.conf
  - service apt-daily-upgrade.timer
  - in_force settings of apt
  - in_force restarts after updates before suil
