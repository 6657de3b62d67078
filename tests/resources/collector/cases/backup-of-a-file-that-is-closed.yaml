before: |
  echo old >f
  chmod 0644 f
resources:
  - {kind: file, name: ROOT/f, content: new, mode: "0600", backup: true}
plan: [write ROOT/f]
after: |
  [ "$(stat -c %a f.*~)" = 600 ]
