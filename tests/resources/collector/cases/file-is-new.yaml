resources:
  - kind: file
    name: ROOT/motd
    content: "hello\nthere\n"
plan: [write ROOT/motd]
after: |
  [ "$(cat motd)" = "hello
  there" ]
  [ "$(stat -c %a motd)" = 644 ]
