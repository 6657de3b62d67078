before: |
  echo old >f
  chmod 0600 f
  touch -d @1796016608 f
  echo old >gone
  touch -d @1796016608 gone
resources:
  - {kind: file, name: ROOT/f, content: new, mode: "0644", backup: true}
  - {kind: file, name: ROOT/new, content: new, backup: true}
  - {kind: file, name: ROOT/gone, ensure: absent, backup: true}
plan: [write ROOT/f, write ROOT/new, remove ROOT/gone]
after: |
  [ "$(cat f)" = new ] && [ "$(stat -c %a f)" = 644 ]
  [ "$(cat f.20261130T053008Z~)" = old ] && [ "$(stat -c %a f.20261130T053008Z~)" = 600 ]
  [ "$(cat gone.20261130T053008Z~)" = old ] && [ ! -e gone ]
  [ "$(ls | wc -l)" = 4 ]
