before: |
  for name in old young short; do useradd $name; echo $name:x | chpasswd; done; chage -d 2020-01-01 old; chage -M 30 short
  echo 1 >/proc/sys/net/ipv4/conf/eth0/accept_redirects
whole: "has ':30:' getent shadow short"
steps:
  - run: echo 'UMASK 077' >>/etc/login.defs
    data: "{modules: [hardening], hardening: {password_days: 90, skip: [aslr, ptrace, core-dumps]}}"
    fails: [UMASK 077, so suil does not change]
    holds: is 'UMASK 077' tail -n 1 /etc/login.defs
  - run: sed -i '$d' /etc/login.defs
    says: [expires the passwords of these users immediately, "note: old\n"]
    holds: "has ':90:' getent shadow young"
  - run: echo 'net.ipv4.conf.eth0.accept_redirects = 1' >/etc/sysctl.d/10-old.conf
    fails: ["/etc/sysctl.d/10-old.conf:1:net.ipv4.conf.eth0.accept_redirects = 1"]
  - run: rm /etc/sysctl.d/10-old.conf
    data: "{modules: [hardening], hardening: {password_days: 365, skip: [aslr, ptrace, core-dumps]}}"
    holds: |
      has ':365:' getent shadow young
      lacks 1 cat /proc/sys/net/ipv[46]/conf/eth0/accept_redirects /proc/sys/net/ipv4/conf/eth0/send_redirects
