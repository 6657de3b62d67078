before: |
  printf 'a\n# BEGIN mine\nold\n# END mine\nz\n' >f
  printf 'a\r\nz\r\n' >crlf
  printf '; BEGIN gone\nx\n; END gone\nkept\n' >gone
resources:
  - {kind: block, name: ROOT/f, marker: mine, content: "new\nlines"}
  - {kind: block, name: ROOT/f, marker: second, content: "2\n", at: start}
  - {kind: block, name: ROOT/crlf, content: "1\n2\n"}
  - {kind: block, name: ROOT/gone, marker: gone, comment: ";", ensure: absent}
plan:
  - set a block in ROOT/f
  - set a block in ROOT/f
  - set a block in ROOT/crlf
  - remove a block from ROOT/gone
after: |
  [ "$(cat f)" = "# BEGIN second
  2
  # END second
  a
  # BEGIN mine
  new
  lines
  # END mine
  z" ]
  [ "$(grep -c "$(printf '\r')" crlf)" = 6 ]
  [ "$(cat gone)" = kept ]
