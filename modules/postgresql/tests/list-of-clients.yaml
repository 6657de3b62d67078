config:
  access: [{database: all, user: all, from: [10.0.0.5, nowhere]}]
fails: an address or a network
