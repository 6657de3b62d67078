config:
  users: [{name: jane, expires: 2030-12-31, password_days: 90, create_ssh_key: yes}]
resources:
  - user jane: {expires: "2030-12-31", password_days: "90", create_ssh_key: yes}
  - sudoer jane: {ensure: absent}
operations: [create user jane]
