php:
  version: "8.5"
