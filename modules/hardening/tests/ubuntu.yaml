about: apport does not allow core dumps of setuid programs again at the next boot
node: {id: ubuntu, release: 24}
config:
  skip: [aslr, ptrace, redirects, redirects-ipv6, icmp, source-routes, martians, syn-cookies, filesystems, old-clients, umask, account-files]
resources:
  - sysctl fs.suid_dumpable: {value: "0"}
  - file /etc/modprobe.d/suil-hardening.conf: {ensure: absent}
  - directory /etc/security/limits.d
  - file /etc/security/limits.d/90-suil-hardening.conf
  - unit apport.service.d/suil.conf:
      content: |
        # Written by suil.
        [Service]
        ExecStartPost=/bin/sh -c 'echo 0 >/proc/sys/fs/suid_dumpable'
