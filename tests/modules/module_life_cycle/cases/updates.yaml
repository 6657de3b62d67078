before: |
  install_packages unattended-upgrades
  printf 'Acquire::Retries "7";\nAPT::Periodic::Unattended-Upgrade "1";\n' >/etc/apt/apt.conf.d/99local
  echo 'Unattended-Upgrade::Package-Blacklist { "postgresql-"; };' >/etc/apt/apt.conf.d/51local
whole: has 7 apt-config dump Acquire::Retries; has postgresql- apt-config dump Unattended-Upgrade::Package-Blacklist
steps:
  - data: "{modules: [updates], updates: {enabled: no}}"
    fails: ["is `1`, not `0`, because of /etc/apt/apt.conf.d/99local:2"]
  - run: echo 'Unattended-Upgrade::Automatic-Reboot "true";' >>/etc/apt/apt.conf.d/51local
    data: "{modules: [updates], updates: {exclude: ['*mysql*']}}"
    fails: ["^\nnote: `*mysql*` is not a valid regular expression", "reboots automatically after updates, and suil's default would turn that off"]
    holds: lacks mysql apt-config dump Unattended-Upgrade
  - data: "{modules: [updates], updates: {origins: all, reboot: '05:00', exclude: [docker, '.*mysql']}}"
    holds: has '-updates"' apt-config dump Unattended-Upgrade::Origins-Pattern
  - run: echo 'Unattended-Upgrade::Automatic-Reboot "no";' >>/etc/apt/apt.conf.d/99local
    data: "{modules: [updates]}"
    holds: lacks '-updates"' apt-config dump Unattended-Upgrade; lacks docker apt-config dump Unattended-Upgrade; lacks 05:00 apt-config dump Unattended-Upgrade
  # unattended-upgrades takes each item as a regular expression for the beginning of a name.
  - run: |
      cat >/root/excluded <<'END'
      import apt_pkg, re, sys
      apt_pkg.init()
      patterns = apt_pkg.config.value_list("Unattended-Upgrade::Package-Blacklist")
      print(*[name for name in sys.argv[1:] if any(re.match(pattern, name) for pattern in patterns)])
      END
    data: "{modules: [updates], updates: {exclude: [g++, libstdc++6$, linux-.+-amd64, 'pg-[0-9]+$']}}"
    holds: is 'g++-12 libstdc++6 linux-6-amd64 pg-15' python3 /root/excluded g++-12 git libstdc++6 linux-6-amd64 pg-15 pg-15-doc
