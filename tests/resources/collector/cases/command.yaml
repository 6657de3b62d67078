before: |
  touch there keep
  mkdir d
resources:
  - {kind: command, name: made, run: "echo x >made", cwd: ROOT/d, creates: ROOT/d/made}
  - {kind: command, name: there, run: "exit 9", creates: ROOT/keep}
  - {kind: command, name: unless, run: [touch, ROOT/a b], unless: "[ -e 'ROOT/a b' ]"}
  - {kind: command, name: only if, run: "rm there", only_if: "[ -e there ]", cwd: ROOT}
  - {kind: command, name: triggered, run: "exit 9", triggered_by: [command made]}
plan: [run made, run unless, run only if]
after: |
  [ -e d/made ] && [ -e 'a b' ] && [ ! -e there ]
