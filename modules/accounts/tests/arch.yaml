node: {family: arch, release: rolling}
config:
  users: [{name: deploy, admin: yes}]
resources:
  - package sudo
  - user deploy: {groups: [wheel]}
  - sudoer deploy: {content: "deploy ALL=(ALL:ALL) NOPASSWD: ALL\n"}
