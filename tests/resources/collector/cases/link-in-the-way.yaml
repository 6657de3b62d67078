before: |
  mkdir f && touch f/.a
resources:
  - {kind: link, name: ROOT/f, target: a}
plan: [link ROOT/f to a]
fails: [is not a symlink]
after: |
  [ ! -L f ]
  [ -e f/.a ]
