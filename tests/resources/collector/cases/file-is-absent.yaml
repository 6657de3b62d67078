before: |
  echo x >f
  ln -s f link
resources:
  - {kind: file, name: ROOT/link, ensure: absent}
  - {kind: file, name: ROOT/none, ensure: absent}
plan: [remove ROOT/link]
diff: ["ensure: a symlink -> absent"]
after: |
  [ ! -L link ]
  [ -f f ]
