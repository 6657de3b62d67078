about: sudo asks for the password of the user, not for that of root
node: {family: suse, release: 15}
config:
  users: [{name: deploy, admin: yes, admin_password: yes}]
resources:
  - package sudo
  - group wheel
  - user deploy: {groups: [wheel]}
  - sudoer deploy: {content: "deploy ALL=(ALL:ALL) ALL\nDefaults:deploy !targetpw\n"}
