hardening:
  level: base
