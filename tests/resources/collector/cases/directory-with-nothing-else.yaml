before: |
  mkdir -p d/conf.d d/old/deep "d/a*"
  touch d/main d/conf.d/new d/conf.d/old d/old/deep/f "d/a*/kept" d/ab
resources:
  - {kind: file, name: ROOT/d/main}
  - kind: directory
    name: ROOT/d
    only: ["file ROOT/d/main", "file ROOT/d/conf.d/new", "directory ROOT/d/a*"]
plan: [remove 5 paths from ROOT/d]
after: |
  [ "$(cd d && find . | sort | tr '\n' ' ')" = ". ./a* ./a*/kept ./conf.d ./conf.d/new ./main " ]
