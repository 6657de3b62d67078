before: mkdir -p releases/1
resources:
  - {kind: directory, name: ROOT/a/b/c}
  - {kind: file, name: ROOT/a/b/f, content: x}
  - {kind: link, name: ROOT/current, target: releases/1}
  - {kind: file, name: ROOT/current/f, content: x}
plan:
  - make directory ROOT/a/b/c
  - write ROOT/a/b/f
  - link ROOT/current to releases/1
  - write ROOT/current/f
after: |
  [ -f a/b/f ] && [ -f releases/1/f ]
