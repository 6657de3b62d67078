config: {email: "a@example.com\npre-hook = id"}
fails: does not match its pattern
