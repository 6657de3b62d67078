before: |
  echo x >f
resources:
  - {kind: link, name: ROOT/f, target: a}
problems: ["the path is a file | expected a link, or nothing at this path"]
