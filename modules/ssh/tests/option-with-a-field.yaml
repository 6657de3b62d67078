config:
  options: {allowUsers: alice}
fails: expected it in the field `allow_users`
