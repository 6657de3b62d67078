config:
  options: {X11Forwarding: "no", match: Group sftponly}
fails: expected it in the field `match`
