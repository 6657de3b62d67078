before: |
  mkdir f
resources:
  - {kind: link, name: ROOT/f, target: a}
problems: ["the path is a directory | expected a link, or nothing at this path"]
