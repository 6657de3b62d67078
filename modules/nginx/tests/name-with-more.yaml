config:
  sites: [{name: "a.example.com; deny all", root: /srv/www}]
fails: does not match its pattern
