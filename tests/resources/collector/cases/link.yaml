before: |
  mkdir a b
  ln -s a moved
  ln -s a gone
  ln -s a same
resources:
  - {kind: link, name: ROOT/new, target: a b}
  - {kind: link, name: ROOT/moved, target: ROOT/b}
  - {kind: link, name: ROOT/gone, ensure: absent}
  - {kind: link, name: ROOT/same, target: a}
plan: [link ROOT/new to a b, link ROOT/moved to ROOT/b, remove ROOT/gone]
diff: ["target: - -> a b", "target: a -> ROOT/b", "ensure: a symlink -> absent"]
after: |
  [ "$(readlink new)" = "a b" ]
  [ "$(readlink moved)" = "$PWD/b" ]
  [ ! -L gone ]
  [ -z "$(ls a)$(ls b)" ]
