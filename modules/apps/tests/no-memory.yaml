config:
  items: [{name: tool, repo: "https://example.com/tool.git", run: ./tool, memory: 0M}]
fails: memory
