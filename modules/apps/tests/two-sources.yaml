config:
  items: [{name: tool, url: "https://example.com/tool", repo: "https://example.com/tool.git", run: ./tool}]
fails: needs exactly one of `url`, `repo` and `source`
