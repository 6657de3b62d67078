before: |
  printf 'one\n' >ROOT/source
  printf 'old\n' >ROOT/old
  printf 'one\n' >ROOT/same
resources:
  - {kind: file, name: ROOT/new, source: ROOT/source, mode: "0600"}
  - {kind: file, name: ROOT/old, source: ROOT/source, validate: "grep -q one %s"}
  - {kind: file, name: ROOT/same, source: ROOT/source}
  - {kind: file, name: ROOT/kept, source: ROOT/source, keep: true}
plan: [copy ROOT/source to ROOT/new, copy ROOT/source to ROOT/old, copy ROOT/source to ROOT/kept]
after: cmp ROOT/source ROOT/new && cmp ROOT/source ROOT/old && cmp ROOT/source ROOT/kept && [ "$(stat -c %a ROOT/new)" = 600 ]
