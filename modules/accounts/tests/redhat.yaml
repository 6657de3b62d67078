node: {family: redhat, release: 8}
config:
  users:
    - {name: deploy, admin: yes}
    - {name: app, shell: /usr/sbin/nologin}
resources:
  - package sudo
  - user deploy: {groups: [wheel]}
  - sudoer deploy: {content: "deploy ALL=(ALL:ALL) NOPASSWD: ALL\n"}
  - user app: {shell: /usr/sbin/nologin}
  - sudoer app: {ensure: absent}
