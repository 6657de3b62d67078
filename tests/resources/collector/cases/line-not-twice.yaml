before: |
  printf 'max = 5\nname = a\nmax = 9\nmax = 7\nmax = 9\n' >f
resources:
  - {kind: line, name: ROOT/f, line: max = 9, match: "^max ="}
plan: [set a line in ROOT/f]
after: |
  [ "$(cat f)" = "max = 9
  name = a
  max = 7" ]
