before: |
  mkdir run
  echo old >run/real
  ln -s run/real f
  ln -s run/none dangling
resources:
  - {kind: file, name: ROOT/f, content: "new\n"}
  - {kind: file, name: ROOT/dangling, content: "new\n"}
plan:
  - write ROOT/f through the symlink to ROOT/run/real
  - write ROOT/dangling through the symlink to ROOT/run/none
after: |
  [ -L f ]
  [ "$(cat run/real)" = new ]
  [ "$(cat run/none)" = new ]
