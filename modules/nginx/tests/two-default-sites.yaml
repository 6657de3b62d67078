config:
  sites: [{name: a.example.com, root: /srv/a, default_site: yes}, {name: b.example.com, root: /srv/b, default_site: yes}]
fails: "`a.example.com` and `b.example.com` are both the default site of port 80"
