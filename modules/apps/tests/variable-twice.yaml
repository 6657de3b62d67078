config:
  items: [{name: tool, repo: "https://example.com/tool.git", run: ./tool, environment: {A: x}, secrets: {A: not a real one}}]
fails: in `environment` and in `secrets`
