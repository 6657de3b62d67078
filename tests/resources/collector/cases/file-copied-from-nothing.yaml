before: mkdir ROOT/folder
resources:
  - {kind: file, name: ROOT/a, source: ROOT/nothing}
  - {kind: file, name: ROOT/b, source: ROOT/folder}
problems: ["its source `ROOT/nothing` does not exist on the node", "its source `ROOT/folder` is a directory"]
