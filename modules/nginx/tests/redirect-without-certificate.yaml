config:
  sites: [{name: www.example.com, root: /srv/www, redirect_to_https: yes}]
fails: expected a `certificate`
