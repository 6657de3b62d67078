node: enforcing
before: has off getsebool httpd_can_sendmail || setsebool -P httpd_can_sendmail off
attributes: {name: httpd_can_sendmail}
holds: has '> on' getsebool httpd_can_sendmail && grep -x httpd_can_sendmail=1 /var/lib/selinux/default/active/booleans.local
changes:
  value:
    to: false
    before: has '> on' getsebool httpd_can_sendmail
    shown: "off"
    holds: has off getsebool httpd_can_sendmail && grep -x httpd_can_sendmail=0 /var/lib/selinux/default/active/booleans.local
texts: {}
in_the_way: it has no path
failure: {before: break_tool setsebool, with: {value: false}, state: getsebool httpd_can_sendmail, after: rm /usr/local/sbin/setsebool}
gone: has off getsebool httpd_can_sendmail && grep -x httpd_can_sendmail=0 /var/lib/selinux/default/active/booleans.local
no_originals: the tools of SELinux write the policy from their store, and `--prune` restores the earlier value
undo_ignores: /etc/selinux/
