config:
  items: [{name: tool, repo: "https://example.com/tool.git", run: "./tool\rUser=root"}]
fails: run
