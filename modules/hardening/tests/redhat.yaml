node: {family: redhat, release: 9, ssh_user: deploy}
config:
  skip: [aslr, ptrace, redirects, redirects-ipv6, icmp, source-routes, martians, syn-cookies, filesystems, core-dumps, old-clients, umask]
  password_days: 90
  audit: yes
facts:
  - file /etc/login.defs: {content: "UMASK 022\nPASS_MAX_DAYS 99999\n"}
resources:
  - file /etc/modprobe.d/suil-hardening.conf: {ensure: absent}
  - in_force passwords that expire
  - command chage for existing users
  - "setting /etc/login.defs: PASS_MAX_DAYS": {value: "90"}
  - file /etc/passwd
  - file /etc/group
  - file /etc/shadow: {group: root, mode: "0000"}
  - file /etc/gshadow
  - command chmod of the copies of account files
  - package audit
  - directory /etc/audit/rules.d
  - file /etc/audit/rules.d/50-suil.rules: {mode: "0640"}
  - service auditd: {enabled: yes, running: yes}
  - command augenrules
