config: {settings: {unix_socket: "OFF"}}
fails: turns off the login by socket
