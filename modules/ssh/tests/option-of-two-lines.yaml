config:
  options: {X11Forwarding: "no\nMatch Group sftponly"}
fails: has several lines
