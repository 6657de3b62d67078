ssh:
  password_login: no
