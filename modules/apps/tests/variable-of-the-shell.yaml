config:
  items: [{name: tool, repo: "https://example.com/tool.git", run: ./tool, environment: {PWD: x}}]
fails: which the shell replaces
