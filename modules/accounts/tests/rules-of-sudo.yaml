# A user with rules of their own, who need not be an administrator.
config:
  users:
    - {name: anna, sudo: ["anna ALL=(root) /usr/bin/systemctl restart app"]}
    - {name: ben, admin: yes, sudo: ["Defaults:ben timestamp_timeout=0"]}
resources:
  - package sudo
  - user anna: {groups: []}
  - sudoer anna
  - user ben: {groups: [sudo]}
  - sudoer ben
