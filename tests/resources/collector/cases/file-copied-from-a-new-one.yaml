before: printf 'old\n' >ROOT/source
resources:
  - {kind: file, name: ROOT/source, content: "new\n"}
  - {kind: file, name: ROOT/copy, source: ROOT/source}
plan: [write ROOT/source, copy ROOT/source to ROOT/copy]
after: grep -qx new ROOT/copy
