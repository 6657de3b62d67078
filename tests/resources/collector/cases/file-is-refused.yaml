before: |
  echo good >f
resources:
  - {kind: file, name: ROOT/f, content: "bad\n", validate: "grep -q good %s || { echo it is bad >&2; exit 3; }"}
plan: [write ROOT/f]
fails: [it is bad, "is left as it was: `grep -q good"]
after: |
  [ "$(cat f)" = good ]
