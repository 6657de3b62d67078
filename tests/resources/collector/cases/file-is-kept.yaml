before: |
  echo mine >there
  chmod 0600 there
resources:
  - {kind: file, name: ROOT/there, content: first, mode: "0644", keep: true}
  - {kind: file, name: ROOT/new, content: "first\n", mode: "0640", keep: true}
  - {kind: line, name: ROOT/new, line: second}
plan: [write ROOT/new, set a line in ROOT/new]
after: |
  [ "$(cat there)" = mine ] && [ "$(stat -c %a there)" = 600 ]
  [ "$(cat new)" = "first
  second" ] && [ "$(stat -c %a new)" = 640 ]
