resources:
  - kind: directory
    name: "ROOT/it's \"x\" $HOME\nline"
  - kind: file
    name: "ROOT/it's \"x\" $HOME\nline/*\\"
    content: "x"
plan:
  - "make directory ROOT/it's \"x\" $HOME\nline"
  - "write ROOT/it's \"x\" $HOME\nline/*\\"
after: |
  [ "$(cat 'it'\''s "x" $HOME
  line/*\')" = x ]
