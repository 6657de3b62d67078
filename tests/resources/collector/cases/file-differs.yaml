before: |
  printf 'one\ntwo\n' >f
  chmod 0600 f
  umask 077
resources:
  - kind: file
    name: ROOT/f
    content: "one\n2\n"
    mode: "02750"
plan: [write ROOT/f]
diff: ["mode: 0600 -> 02750", -two, "+2"]
after: |
  [ "$(cat f)" = "one
  2" ]
  [ "$(stat -c %a f)" = 2750 ]
