before: |
  install_packages git
  useradd -m -s /bin/bash web; mkdir -p /opt/wiki/uploads /srv/source; echo kept >/opt/wiki/uploads/a; cd /srv/source
  printf '#!/bin/sh\necho "$A$B" >/var/lib/wiki/$1\n[ $1 = migrated ] || exec sleep infinity\n' >step; chmod +x step
  git init -qb main; git add .; git -c user.name=a -c user.email=a@example.com commit -qm one
whole: is kept cat /opt/wiki/uploads/a; has /bin/bash getent passwd web
steps:
  - data: |
      modules: [apps]
      apps: {items: [{name: wiki, user: web, repo: /srv/source, run: ./step migrated && ./step served, environment: {B: "5%"}}]}
    holds: is 5% cat /var/lib/wiki/served
  - data: |
      modules: [apps]
      apps: {items: [{name: wiki, user: web, repo: /srv/source, run: A=1 ./step served}]}
    holds: is 1 cat /var/lib/wiki/served; is active systemctl is-active wiki
  - run: cd /srv/source; printf '#!/bin/sh\nexit 1\n' >step; git -c user.name=a -c user.email=a@example.com commit -qam broken
    fails: [wiki.service is in its earlier state]
    holds: is active systemctl is-active wiki; has sleep cat /opt/wiki/current/step
  - run: cd /srv/source; git -c user.name=a -c user.email=a@example.com revert --no-edit HEAD
    holds: is active systemctl is-active wiki
