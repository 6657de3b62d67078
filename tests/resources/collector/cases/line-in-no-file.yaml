resources:
  - {kind: line, name: ROOT/f, line: x}
problems: ["`ROOT/f` does not exist | declare the file before it, or set `create = True`"]
