about: each problem begins with its rule
config: {level: strict, skip: [martians]}
facts:
  - file /etc/login.defs: {content: "UMASK 022\nPASS_MAX_DAYS 99999\n"}
collected:
  kernel: {net.ipv4.ip_forward: "1", net.ipv4.conf.all.log_martians: "0"}
  loaded: [udf, ext4]
  empty_passwords: [guest]
  root_accounts: [toor]
check:
  - "filesystems: udf is loaded until the next boot (1.1.1)"
  - "empty-passwords: guest has an empty password (7.2.2)"
  - "root-accounts: toor has UID 0, like root (5.4.2.1)"
  - "forwarding: net.ipv4.ip_forward is 1, expected 0 (3.3.1)"
