before: mkdir d
resources:
  - kind: command
    name: greet
    run: 'printf "%s\n" "$WORD" "$N" >greeting'
    cwd: ROOT/d
    environment: {WORD: "it's $HOME", N: 5}
    unless: '[ "$(head -n 1 greeting 2>/dev/null)" = "$WORD" ]'
plan: [run greet]
diff: ["environment: - -> WORD, N"]
after: |
  [ "$(cat d/greeting)" = "it's \$HOME
  5" ]
