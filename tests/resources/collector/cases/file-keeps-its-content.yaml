before: |
  echo own >f
  chmod 0600 f
resources:
  - {kind: file, name: ROOT/f, mode: "640"}
  - {kind: file, name: ROOT/new, mode: "0o600"}
plan: [set mode of ROOT/f, write ROOT/new]
after: |
  [ "$(cat f)" = own ]
  [ "$(stat -c %a f)" = 640 ]
  [ -f new ] && [ ! -s new ]
  [ "$(stat -c %a new)" = 600 ]
