before: |
  printf 'deb http://a\ndeb http://b x\n' >f
resources:
  - {kind: replace, name: ROOT/f, match: "http://(\\w+)", with: "https://\\1.example.com"}
  - {kind: replace, name: ROOT/f, match: nothing, with: x}
plan: [replace text in ROOT/f]
diff: ["-deb http://a", "-deb http://b x", "+deb https://a.example.com", "+deb https://b.example.com x"]
after: |
  [ "$(cat f)" = "deb https://a.example.com
  deb https://b.example.com x" ]
