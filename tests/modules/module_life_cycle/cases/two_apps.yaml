before: |
  install_packages git
  mkdir /srv/source; cd /srv/source
  printf '#!/bin/sh\necho "$WORD" >"$STATE_DIRECTORY/word"\nexec sleep infinity\n' >serve; chmod +x serve
  git init -qb main; git add .; git -c user.name=a -c user.email=a@example.com commit -qm one
first: systemctl show -p MainPID -p ActiveState shop; cat /var/lib/shop/word
steps:
  - data: |
      modules: [apps]
      apps:
        items:
          - {name: shop, repo: /srv/source, run: ./serve, secrets: {WORD: SECRET(for the shop)}}
          - {name: worker, repo: /srv/source, run: ./serve, secrets: {WORD: SECRET(for the worker)}}
    holds: is 'for the shop' cat /var/lib/shop/word; is 'for the worker' cat /var/lib/worker/word
  - data: |
      modules: [apps]
      apps:
        items:
          - {name: shop, repo: /srv/source, run: ./serve, secrets: {WORD: SECRET(for the shop)}}
          - {name: worker, repo: /srv/source, run: ./serve, secrets: {WORD: SECRET(a rotated word)}}
    holds: is 'a rotated word' cat /var/lib/worker/word
  - data: |
      modules: [apps]
      apps: {items: [{name: shop, repo: /srv/source, run: ./serve, secrets: {WORD: SECRET(for the shop)}}]}
    prune: true
    holds: is inactive systemctl show -P ActiveState worker; is shop.env ls /etc/suil-apps
remains: is 'for the shop' cat /var/lib/shop/word
