config:
  items: [{name: tool, repo: "https://example.com/tool.git", run: ./tool, secrets: {A: "not\0real"}}]
fails: the secret `A` of `tool` contains NUL
