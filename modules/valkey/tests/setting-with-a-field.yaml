config: {settings: {port: "6380"}}
fails: "`settings.port` cannot be set directly"
