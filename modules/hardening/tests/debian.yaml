config: {skip: [aslr, ptrace, redirects, redirects-ipv6, icmp, source-routes, martians]}
facts:
  - file /etc/login.defs: {content: "UMASK 022\nPASS_MAX_DAYS 99999\n"}
resources:
  - sysctl fs.suid_dumpable: {value: "0"}
  - sysctl net.ipv4.tcp_syncookies: {value: "1"}
  - directory /etc/modprobe.d
  - file /etc/modprobe.d/suil-hardening.conf:
      content: |
        # Written by suil.
        install cramfs /bin/false
        blacklist cramfs
        install udf /bin/false
        blacklist udf
  - directory /etc/security/limits.d
  - file /etc/security/limits.d/90-suil-hardening.conf
  - package nis: {ensure: absent}
  - package rsh-client: {ensure: absent}
  - package talk: {ensure: absent}
  - package telnet: {ensure: absent}
  - package inetutils-telnet: {ensure: absent}
  - "setting /etc/login.defs: UMASK": {value: "027"}
  - file /etc/profile.d/suil-umask.sh: {content: "# Written by suil.\numask 027\n"}
  - in_force umask before suil
  - file /etc/passwd: {mode: "0644"}
  - file /etc/group
  - file /etc/shadow: {group: shadow, mode: "0640"}
  - file /etc/gshadow
  - command chmod of the copies of account files
