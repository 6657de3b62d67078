config: {settings: {unix_socket: "OFF"}}
fails: turns off socket authentication
