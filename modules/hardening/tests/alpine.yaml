node: {family: alpine, release: "3.20"}
config: {skip: [aslr, ptrace, redirects, redirects-ipv6, icmp, source-routes, martians, syn-cookies, filesystems, account-files], level: strict}
resources:
  - sysctl fs.suid_dumpable
  - sysctl net.ipv4.ip_forward
  - sysctl net.ipv4.conf.all.rp_filter
  - sysctl net.ipv4.conf.default.rp_filter
  - directory /etc/modprobe.d
  - file /etc/modprobe.d/suil-hardening.conf
  - "setting /etc/login.defs: UMASK"
  - file /etc/profile.d/suil-umask.sh
  - in_force umask before suil
  - directory /etc/crontabs: {mode: "0700"}
