- sh: |
    apt-mark unhold fleet-tool >/dev/null 2>&1
    dpkg --purge fleet-app fleet-tool fleet-svc fleet-broken fleet-lib >/dev/null 2>&1
    userdel -r suiltest 2>/dev/null; groupdel suilgroup 2>/dev/null
    rm -f /etc/sysctl.d/90-suil.conf /etc/apt/sources.list.d/suil-test.sources /etc/systemd/system/suil-* /var/tmp/suil-ran
    rm -rf /etc/systemd/system/fleet-svc.service.d; rm -f /etc/default/locale
    systemctl daemon-reload
- resources:
    - {kind: package, name: fleet-tool, version: "1.0"}
    - {kind: package, name: fleet-app}
    - {kind: package, name: fleet-svc}
    - {kind: package, name: awk}
    - {kind: package, name: nosuch, ensure: absent}
    - {kind: service, name: fleet-svc, running: true, enabled: true, restart_on: [file /etc/hosts]}
  plan:
    - install fleet-tool 1.0, fleet-app, fleet-svc
    - enable and start fleet-svc
- resources: [{kind: package, name: fleet-tool, ensure: latest}]
  plan: [install fleet-tool 1.1]
- resources: [{kind: package, name: fleet-tool, version: "1.0*"}]
  plan: ["install fleet-tool 1.0*"]
- resources: [{kind: package, name: fleet-lib, ensure: absent}]
  plan: [remove fleet-lib]
  fails: "refused: apt would remove fleet-app"
- sh: apt-mark hold fleet-tool
- resources: [{kind: package, name: fleet-tool, version: "1.1"}]
  problem: it is held at 1.0
- resources: [{kind: package, name: fleet-tool, version: "1.1", allow: held}]
  plan: [install fleet-tool 1.1]
- sh: |
    [ "$(apt-mark showhold)" = fleet-tool ]
    apt-mark unhold fleet-tool
- resources: [{kind: package, name: fleet-broken}]
  plan: [install fleet-broken]
  fails: the script of fleet-broken fails
- resources: [{kind: package, name: fleet-broken}]
  plan: [repair fleet-broken]
  fails: the script of fleet-broken fails
- resources: [{kind: package, name: fleet-broken, ensure: purged}, {kind: package, name: fleet-lib, ensure: absent, allow: removals}]
  plan: ["purge fleet-broken; remove fleet-lib"]
- resources: [{kind: package, name: nosuchpackage}]
  plan: [install nosuchpackage]
  fails: Unable to locate package nosuchpackage
- resources: [{kind: service, name: fleet-svc, running: false, enabled: false, masked: true}]
  plan: ["disable, stop and mask fleet-svc"]
- resources: [{kind: service, name: fleet-svc, running: true}]
  problem: it is masked on the node
- resources: [{kind: service, name: fleet-svc, running: true, enabled: true, masked: false}]
  plan: ["unmask, enable and start fleet-svc"]
- resources:
    - {kind: unit, name: fleet-svc.service.d/limits.conf, content: "[Service]\nLimitNOFILE=4096\n"}
    - {kind: service, name: fleet-svc, running: true}
  plan: [write /etc/systemd/system/fleet-svc.service.d/limits.conf]
- resources:
    - {kind: unit, name: suil-bad.service, content: "[Service]\nExecStart=/bin/sh -c 'echo this is why; exit 3'\n"}
    - {kind: service, name: suil-bad, running: true}
  plan: [write /etc/systemd/system/suil-bad.service, start suil-bad]
  fails: this is why
- resources: [{kind: service, name: nosuch, running: true}]
  problem: the unit does not exist
- resources:
    - {kind: timer, name: suil-tick, command: "echo \"$$ 100%\" >/var/tmp/suil-ran", every: 1h}
  plan:
    - write /etc/systemd/system/suil-tick.service
    - write /etc/systemd/system/suil-tick.timer
    - enable and start suil-tick.timer
- sh: timeout 60 sh -c 'until [ -s /var/tmp/suil-ran ]; do sleep 0.1; done'; grep '^[0-9]* 100%$' /var/tmp/suil-ran
- resources:
    - {kind: timer, name: suil-tick, command: "echo 2 >/var/tmp/suil-ran", every: 2h}
  plan:
    - write /etc/systemd/system/suil-tick.service
    - write /etc/systemd/system/suil-tick.timer
- resources: [{kind: timer, name: suil-tick, ensure: absent}, {kind: unit, name: suil-bad.service, ensure: absent}]
  plan:
    - stop suil-tick.timer and remove /etc/systemd/system/suil-tick.timer
    - remove /etc/systemd/system/suil-tick.service
    - remove /etc/systemd/system/suil-bad.service
- resources:
    - {kind: group, name: suilgroup, gid: 4500}
    - {kind: user, name: suiltest, uid: 4501, groups: [suilgroup], shell: /bin/bash, comment: "Test O'User", password: "$6$salt$hash"}
  plan: [create group suilgroup, create user suiltest, set the password of suiltest]
- resources:
    - {kind: user, name: suiltest, uid: 4502, groups: [], only_groups: true, shell: /bin/sh, password: "!"}
    - {kind: group, name: suilgroup, gid: 4600, members: [root]}
  plan: [change user suiltest, set the password of suiltest, change group suilgroup]
- resources:
    - {kind: user, name: suiltest, ensure: absent, remove_home: true}
    - {kind: group, name: suilgroup, ensure: absent}
  plan: [remove user suiltest, remove group suilgroup]
- resources:
    - {kind: sysctl, name: net.ipv4.tcp_rmem, value: "4096  131072 6291455"}
    - {kind: sysctl, name: net/ipv4/conf/lo/log_martians, value: 1}
  plan: [set net.ipv4.tcp_rmem to 4096 131072 6291455, set net.ipv4.conf.lo.log_martians to 1]
- resources: [{kind: sysctl, name: net.ipv4.tcp_rmem, value: none of it}]
  plan: [set net.ipv4.tcp_rmem to none of it]
  fails: the kernel refuses
- resources: [{kind: sysctl, name: net.ipv4.tcp_rmem, ensure: absent}, {kind: sysctl, name: net.ipv4.conf.lo.log_martians, ensure: absent}]
  plan: [remove net.ipv4.tcp_rmem from /etc/sysctl.d/90-suil.conf, remove net.ipv4.conf.lo.log_martians from /etc/sysctl.d/90-suil.conf]
- resources: [{kind: timezone, name: Europe/Berlin}]
  plan: [set the time zone to Europe/Berlin]
- resources: [{kind: timezone, name: Etc/UTC}]
  plan: [set the time zone to Etc/UTC]
- resources: [{kind: hostname, name: other.example.com}]
  plan: [set the hostname to other.example.com]
- resources: [{kind: hostname, name: debian1}]
  plan: [set the hostname to debian1]
- resources: [{kind: repository, name: suil-test, uris: "file:/srv/fleet-repo", suites: ./, trusted: true}]
  plan: [add repository suil-test]
- resources: [{kind: repository, name: suil-test, uris: "file:/srv/nosuch", suites: ./, trusted: true}]
  plan: [change repository suil-test]
  fails: the lists of repository suil-test cannot be fetched
# Alone, this entry works. Beside the node's own one, it would stop apt.
- sh: cp -a /srv/fleet-repo /srv/suil-repo; echo 'deb [trusted=no] file:/srv/suil-repo ./' >/etc/apt/sources.list.d/by-hand.list
- resources: [{kind: repository, name: suil-test, uris: "file:/srv/suil-repo", suites: ./, trusted: true}]
  plan: [change repository suil-test]
  fails: Conflicting values set for option Trusted
- sh: apt-get --print-uris update && rm -r /srv/suil-repo /etc/apt/sources.list.d/by-hand.list
- sh: grep -q fleet-repo /etc/apt/sources.list.d/suil-test.sources
- resources: [{kind: repository, name: suil-test, ensure: absent}]
  plan: [remove repository suil-test]
- resources: [{kind: package, name: fleet-svc, ensure: purged}, {kind: package, name: fleet-tool, ensure: purged}]
  plan: ["purge fleet-svc, fleet-tool"]
- sh: "! ls /etc/systemd/system/suil-* /etc/*.suil-new /etc/apt/sources.list.d/*suil* 2>/dev/null"
- resources: [{kind: mount, name: /srv/suil mount, source: tmpfs, type: tmpfs, options: "size=1m"}]
  plan: [mount /srv/suil mount]
- resources: [{kind: mount, name: /srv/suil mount, source: tmpfs, type: tmpfs, options: "size=2m,noexec"}]
  plan: [mount /srv/suil mount]
- sh: grep -q '^tmpfs /srv/suil.040mount tmpfs .*noexec' /proc/mounts
- resources: [{kind: mount, name: /srv/suil mount, ensure: absent}]
  plan: [unmount /srv/suil mount]
- sh: rmdir '/srv/suil mount'; ! grep suil /etc/fstab
- sh: mkdir -p /srv/suil-old /srv/suil-new; echo old >/srv/suil-old/f; echo new >/srv/suil-new/f
- resources: [{kind: mount, name: /srv/suil-share, source: /srv/suil-old, type: none, options: bind}]
  plan: [mount /srv/suil-share]
- resources: [{kind: mount, name: /srv/suil-share, source: /srv/suil-new, type: none, options: bind}]
  plan: [unmount the old source and mount /srv/suil-share]
- sh: |
    [ "$(cat /srv/suil-share/f)" = new ]
    sed -i s,suil-new,suil-old, /etc/fstab; sed -i s,suil-old,suil-new, /etc/fstab; umount /srv/suil-share
    mount -o bind /srv/suil-old /srv/suil-share
    (cd /srv/suil-share && exec sleep 9999 >/dev/null 2>&1 </dev/null) & echo $! >/run/suil-sleep
- resources: [{kind: mount, name: /srv/suil-share, source: /srv/suil-new, type: none, options: bind}]
  plan: [unmount the old source and mount /srv/suil-share]
  fails: "sleep (pid "
- sh: "[ \"$(cat /srv/suil-share/f)\" = old ]; kill $(cat /run/suil-sleep); while [ -e /proc/$(cat /run/suil-sleep)/cwd ]; do sleep 0.1; done; rm /run/suil-sleep"
- resources: [{kind: mount, name: /srv/suil-share, source: /srv/suil-nosuch, type: none, options: bind}]
  plan: [unmount the old source and mount /srv/suil-share]
  fails: "/srv/suil-share was not changed"
- sh: "[ \"$(cat /srv/suil-share/f)\" = old ]; grep -q '^/srv/suil-new /srv/suil-share ' /etc/fstab"
- resources: [{kind: mount, name: /srv/suil-share, source: /srv/suil-new, type: none, options: bind}]
  plan: [unmount the old source and mount /srv/suil-share]
- resources: [{kind: mount, name: /srv/suil-share, ensure: absent}]
  plan: [unmount /srv/suil-share]
- sh: rm -r /srv/suil-old /srv/suil-new; rmdir /srv/suil-share; ! ls -d /run/suil-mount.* 2>/dev/null
- resources: [{kind: user, name: suiltest, uid: 4501, home: /home/suiltest}]
  plan: [create user suiltest]
- sh: |
    install -d -m 0700 -o suiltest -g suiltest /home/suiltest/.ssh
    sed 's/$/ of suiltest/' /root/.ssh/authorized_keys >/home/suiltest/.ssh/authorized_keys; chown suiltest /home/suiltest/.ssh/authorized_keys
- resources: [{kind: user, name: suiltest, uid: 4502, home: /srv/suil-home/suiltest}]
  plan: [change user suiltest]
- sh: |
    [ ! -e /home/suiltest ] && [ "$(stat -c %u /srv/suil-home/suiltest/.ssh/authorized_keys)" = 4502 ]
    mkdir /home/suiltest; chown suiltest /home/suiltest
- resources: [{kind: user, name: suiltest, home: /home/suiltest}]
  plan: [change user suiltest]
- sh: grep -q 'of suiltest$' /home/suiltest/.ssh/authorized_keys; rm -r /home/suiltest
- resources: [{kind: user, name: suiltest, home: /home/suiltest}]
  plan: [change user suiltest]
- resources: [{kind: user, name: suiltest, home: /root}]
  problem: the new home `/root` is the home of root
- resources: [{kind: user, name: suiltest, shell: /usr/bin/suil-shell}]
  problem: the node has no login shell `/usr/bin/suil-shell`
- resources: [{kind: user, name: suiltest, ensure: absent, remove_home: true}]
  plan: [remove user suiltest]
- sh: rm -r /srv/suil-home
- resources:
    - {kind: unit, name: "suil-worker@.service", content: "[Service]\nExecStart=/bin/sleep 1000\n[Install]\nWantedBy=multi-user.target\n"}
    - {kind: unit, name: "suil-worker@.service.d/limits.conf", content: "[Service]\nLimitNOFILE=4096\n"}
    - {kind: service, name: "suil-worker@1", running: true, enabled: true}
    - {kind: service, name: ssh, running: true}
  plan:
    - write /etc/systemd/system/suil-worker@.service
    - write /etc/systemd/system/suil-worker@.service.d/limits.conf
    - enable and start suil-worker@1
- resources:
    - {kind: unit, name: "suil-worker@.service.d/limits.conf", ensure: absent}
    - {kind: unit, name: "suil-worker@.service", ensure: absent}
  plan:
    - remove /etc/systemd/system/suil-worker@.service.d/limits.conf
    - remove /etc/systemd/system/suil-worker@.service
- sh: "! systemctl is-active -q suil-worker@1; rmdir /etc/systemd/system/suil-worker@.service.d; ! ls /etc/systemd/system/*.wants/suil-* 2>/dev/null"
- resources:
    - {kind: unit, name: suil-exporter.service, content: "[Service]\nExecStart=/bin/sleep 1000\n"}
    - {kind: service, name: suil-exporter, running: true, enabled: true}
  plan: [write /etc/systemd/system/suil-exporter.service, enable and start suil-exporter]
  fails: suil-exporter.service has no [Install] section
- resources: [{kind: service, name: suil-exporter, running: true, enabled: true}]
  problem: suil-exporter.service has no [Install] section
- resources: [{kind: unit, name: suil-exporter.service, ensure: absent}]
  plan: [remove /etc/systemd/system/suil-exporter.service]
- sh: ip link add name bond0.101 type bridge
- resources:
    - {kind: sysctl, name: net.ipv4.conf.bond0.101.rp_filter, value: 1}
    - {kind: sysctl, name: net.ipv4.tcp_keepalive_time, value: "0x258"}
    - {kind: package, name: "adduser:amd64"}
  plan: [set net.ipv4.conf.bond0/101.rp_filter to 1, set net.ipv4.tcp_keepalive_time to 0x258, keep adduser:amd64]
- sh: |
    ip link delete bond0.101
    rm /etc/sysctl.d/90-suil.conf
- resources: [{kind: locale, name: C.UTF-8}]
  plan: [set the locale to C.UTF-8]
- resources: [{kind: locale, name: xx_XX.UTF-8}]
  plan: [set the locale to xx_XX.UTF-8]
  fails: the node does not support the locale xx_XX.UTF-8
- sh: rm -f /etc/default/locale
