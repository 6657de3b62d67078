before: |
  ln -s none/f f
  ln -s circle circle
resources:
  - {kind: file, name: ROOT/f, content: x}
  - {kind: file, name: ROOT/circle, content: x}
problems:
  - "the path is a broken symlink | it points to `none/f`"
  - "the path is a broken symlink | it points to `circle`"
