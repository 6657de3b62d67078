about: augenrules is in a package of its own
node: {family: redhat, release: 10}
config:
  skip: [core-dumps, aslr, ptrace, redirects, redirects-ipv6, icmp, source-routes, martians, syn-cookies, filesystems, old-clients, umask, account-files]
  audit: yes
facts:
  - package audit
resources:
  - file /etc/modprobe.d/suil-hardening.conf: {ensure: absent}
  - package audit
  - package audit-rules
  - directory /etc/audit/rules.d
  - file /etc/audit/rules.d/50-suil.rules
  - service auditd
  - command augenrules
