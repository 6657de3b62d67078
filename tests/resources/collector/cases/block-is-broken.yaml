before: |
  printf '# END suil\n# BEGIN suil\n' >f
resources:
  - {kind: block, name: ROOT/f, content: x}
problems: ["does not contain exactly one `# BEGIN suil` followed by one `# END suil`"]
