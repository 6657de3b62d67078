node: {family: debian, release: 13}
config:
  groups:
    - {name: operators, gid: 3000}
    - {name: games, absent: yes}
  users:
    - name: alice.example
      groups: [operators]
      password: "$6$suildemo$x"
      admin: yes
      admin_password: yes
      ssh_keys:
        - ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHOwBYILyy62PDKu2g1PYhgYfSGWUO1+HtEUFHaaHdmP alice@example.com
    - {name: bob, absent: yes}
facts:
  - group games
  - user bob
resources:
  - package sudo
  - group operators: {gid: 3000}
  - sudoer group-operators: {ensure: absent}
  - sudoer group-games: {ensure: absent}
  - user alice.example: {groups: [operators, sudo]}
  - "authorized_key alice.example: ssh-ed25519 …HtEUFHaaHdmP"
  - sudoer alice_example
  - sudoer bob: {ensure: absent}
  - user bob: {ensure: absent}
  - group games: {ensure: absent}
