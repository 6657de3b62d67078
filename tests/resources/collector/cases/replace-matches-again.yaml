before: echo a >f
resources: [{kind: replace, name: ROOT/f, match: a, with: aa}]
problems: ["`a` matches its own result in `ROOT/f`, so every run would change the file"]
