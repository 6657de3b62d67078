- resources: [{kind: package, name: nginx}]
  problem: needs dpkg-query, rpm, apk or pacman
- resources: [{kind: service, name: nginx, running: true}]
  problem: needs systemctl or rc-service
- resources:
    - {kind: group, name: suilgroup, gid: 4500}
    - {kind: user, name: suiltest, uid: 4501, groups: [suilgroup], comment: "Test O'User", password: "$6$salt$hash"}
  plan: [create group suilgroup, create user suiltest, set the password of suiltest]
- sh: |
    [ "$(id -un 4501 2>/dev/null || id -un suiltest)" = suiltest ]
    [ -d /home/suiltest ] && [ "$(stat -c %u /home/suiltest)" = 4501 ]
    [ "$(stat -c %a /etc/shadow)" != 644 ]
- resources:
    - {kind: user, name: suiltest, uid: 4502, groups: [], only_groups: true, shell: /bin/false, password: "!"}
    - {kind: group, name: suilgroup, gid: 4600, members: [root]}
  plan: [change user suiltest, set the password of suiltest, change group suilgroup]
- resources:
    - {kind: user, name: suiltest, ensure: absent, remove_home: true}
    - {kind: group, name: suilgroup, ensure: absent}
  plan: [remove user suiltest, remove group suilgroup]
- resources: [{kind: sysctl, name: net.ipv4.tcp_rmem, value: "4096  131072 6291455"}]
  plan: [set net.ipv4.tcp_rmem to 4096 131072 6291455]
- resources: [{kind: sysctl, name: net.ipv4.tcp_rmem, ensure: absent}]
  plan: [remove net.ipv4.tcp_rmem from /etc/sysctl.d/90-suil.conf]
- resources: [{kind: hostname, name: other.example.com}]
  plan: [set the hostname to other.example.com]
- resources: [{kind: hostname, name: busybox1}]
  plan: [set the hostname to busybox1]
- resources: [{kind: timezone, name: Europe/Berlin}]
  problem: the node has no /usr/share/zoneinfo/Europe/Berlin
- sh: "! ls /etc/*.suil-new 2>/dev/null"
- resources: [{kind: cron, name: suil-job, schedule: "@daily", command: "true"}]
  plan: [write the cron job suil-job of root]
- resources: [{kind: cron, name: suil-job, ensure: absent}]
  plan: [remove the cron job suil-job]
- resources: [{kind: user, name: suiltest, uid: 4501}]
  plan: [create user suiltest]
- resources: [{kind: user, name: suiltest, uid: 4502, home: /srv/suil-home/suiltest}]
  plan: [change user suiltest]
- sh: "[ \"$(stat -c %u /srv/suil-home/suiltest)\" = 4502 ] && [ ! -e /home/suiltest ]"
- resources: [{kind: user, name: suiltest, ensure: absent, remove_home: true}]
  plan: [remove user suiltest]
- sh: rmdir /srv/suil-home
