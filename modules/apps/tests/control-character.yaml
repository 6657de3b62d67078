config:
  items: [{name: tool, repo: "https://example.com/tool.git", run: ./tool, environment: {A: "a\0b"}}]
fails: environment
