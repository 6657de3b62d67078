before: |
  for name in one two new; do mkdir /srv/$name; echo $name >/srv/$name/index.html; done
  echo 'get() { curl -s -H "Host: $1" http://127.0.0.1/ || :; }' >/root/functions
first: systemctl show -p MainPID nginx; get one.example
steps:
  - data: |
      modules: [nginx]
      nginx: {sites: [{name: one.example, root: /srv/one}, {name: two.example, root: /srv/two}]}
    holds: is one get one.example; is two get two.example
  - data: |
      modules: [nginx]
      nginx: {sites: [{name: one.example, root: /srv/one}, {name: two.example, root: /srv/new}]}
    holds: soon is new get two.example
  - data: |
      modules: [nginx]
      nginx: {sites: [{name: one.example, root: /srv/one}]}
    prune: true
    holds: soon lacks new get two.example
remains: is one cat /srv/one/index.html
