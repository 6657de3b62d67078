before: |
  printf 'a = 1\n#b = 2\n\n[s]\nc = 3\n' >ini
  chmod 0600 ini
  printf '#Port 22\nPermitRootLogin yes\nPermitRootLogin no\nMatch User x\n  Port 1\n' >sshd
resources:
  - {kind: setting, name: ROOT/ini, key: a, value: 9}
  - {kind: setting, name: ROOT/ini, key: b, value: it's $HOME}
  - {kind: setting, name: ROOT/ini, key: c, value: 4, section: s}
  - {kind: setting, name: ROOT/ini, key: d, value: "no", section: t}
  - {kind: setting, name: ROOT/ini, key: x, ensure: absent}
  - {kind: setting, name: ROOT/sshd, key: Port, value: 2222, separator: " "}
  - {kind: setting, name: ROOT/sshd, key: PermitRootLogin, value: "no", separator: " "}
  - {kind: setting, name: ROOT/new, key: a, value: 1, separator: "=", create: true}
plan:
  - set a in ROOT/ini
  - set b in ROOT/ini
  - set c in ROOT/ini
  - set d in ROOT/ini
  - set Port in ROOT/sshd
  - set PermitRootLogin in ROOT/sshd
  - set a in ROOT/new
after: |
  [ "$(cat ini)" = "a = 9
  b = it's \$HOME

  [s]
  c = 4

  [t]
  d = no" ]
  [ "$(stat -c %a ini)" = 600 ]
  [ "$(cat sshd)" = "Port 2222
  PermitRootLogin no
  Match User x
    Port 1" ]
  [ "$(cat new)" = a=1 ]
