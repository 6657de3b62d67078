before: |
  printf '#Port 22\nPort 2222\nMatch user x\n' >f
  chmod 0600 f
  printf 'no end' >g
  : >empty
  printf '#Port 0\nPort 22\n' >there
resources:
  - {kind: line, name: ROOT/f, line: Port 22, match: "^#?Port "}
  - {kind: line, name: ROOT/there, line: Port 22, match: "^#?Port "}
  - {kind: line, name: ROOT/f, line: First, at: start}
  - {kind: line, name: ROOT/f, line: after, after: "^Port"}
  - {kind: line, name: ROOT/f, line: Match user x, ensure: absent}
  - {kind: line, name: ROOT/g, line: last}
  - {kind: line, name: ROOT/empty, line: "it's $HOME"}
  - {kind: line, name: ROOT/new, line: made, create: true}
  - {kind: line, name: ROOT/none, line: x, ensure: absent}
plan:
  - set a line in ROOT/f
  - set a line in ROOT/f
  - set a line in ROOT/f
  - remove a line from ROOT/f
  - set a line in ROOT/g
  - set a line in ROOT/empty
  - set a line in ROOT/new
diff: ["-#Port 22", +Port 22, +First, +after, -Match user x, -no end, +no end, +last, +it's $HOME, +made]
after: |
  [ "$(cat f)" = "First
  Port 22
  Port 2222
  after" ]
  [ "$(stat -c %a f)" = 600 ]
  [ "$(cat g)" = "no end
  last" ]
  [ "$(cat empty)" = 'it'\''s $HOME' ]
  [ "$(cat new)" = made ]
