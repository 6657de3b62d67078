config: {allow: [{port: 90-80}]}
fails: is not a valid port, expected a number from 1 to 65535
