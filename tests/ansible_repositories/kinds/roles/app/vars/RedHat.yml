app_tools: []
