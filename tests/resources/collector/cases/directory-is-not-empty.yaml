before: mkdir d d/e
resources:
  - {kind: directory, name: ROOT/d, ensure: absent}
plan: [remove directory ROOT/d]
fails: [ROOT/d]
after: "[ -d d/e ]"
