resources:
  - {kind: directory, name: ROOT/d}
  - {kind: file, name: ROOT/d/f, mode: "0640"}
  - {kind: line, name: ROOT/d/f, line: "y"}
  - {kind: link, name: ROOT/d/l, target: f}
plan: [make directory ROOT/d, write ROOT/d/f, set a line in ROOT/d/f, link ROOT/d/l to f]
after: |
  [ "$(cat d/l)" = y ]
  [ "$(stat -c %a d/f)" = 640 ]
