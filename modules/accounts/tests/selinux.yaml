about: SELinux lets sshd read the keys in a home outside /home
node: {family: redhat, release: 9}
config:
  users:
    - {name: git, home: /srv/git/, ssh_keys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA]}
    - {name: anna, home: /home/anna, ssh_keys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA]}
    - {name: app, home: /srv/app}
resources:
  - selinux_label /srv/git/.ssh: {type: ssh_home_t}
  - user git
  - "authorized_key git: ssh-ed25519 …AAAAAAAAAAAA"
  - sudoer git
  - user anna
  - "authorized_key anna: ssh-ed25519 …AAAAAAAAAAAA"
  - sudoer anna
  - user app
  - sudoer app
