before: |
  echo good >f
resources:
  - {kind: file, name: ROOT/f, content: "better good\n", validate: "grep -q good '%s'"}
plan: [write ROOT/f]
after: |
  [ "$(cat f)" = "better good" ]
