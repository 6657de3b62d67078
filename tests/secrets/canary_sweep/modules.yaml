# The data of each stock module that accepts secrets. `fields` are those that have a `SECRET`. A title begins with its module.

accounts:
  fields: ["users[].password", "users[].plain_password"]
  data: {users: [{name: kim, password: "$6$salt$SECRET"}, {name: lee, plain_password: SECRET}]}
apps:
  before: |
    install_packages git
    git init -qb main /srv/source && cd /srv/source && printf '#!/bin/sh\nexec sleep infinity\n' >serve && chmod +x serve
    export GIT_AUTHOR_DATE='@1 +0000' GIT_COMMITTER_DATE='@1 +0000'
    git add . && git -c user.name=a -c user.email=a@example.com commit -qm one
    ssh-keygen -q -t ed25519 -N '' -f /root/deploy-key && cat /root/deploy-key.pub >>/root/.ssh/authorized_keys
    ssh-keyscan localhost >/etc/ssh/ssh_known_hosts
  # ssh ignores the text after a key.
  key_file: /root/deploy-key
  fields: ["items[].key", "items[].secrets"]
  data:
    items:
      # With a commit as `revision`, only the node connects to the repository.
      - {name: wiki, repo: "root@localhost:/srv/source", revision: a07b1d7bb2d53e178d008a1739e109646b226119,
         key: "KEY_FILESECRET\n", secrets: {TOKEN: SECRET}, build: "true", migrate: "true", run: ./serve,
         jobs: [{name: mail, run: "true", every: 1h}]}
certificates:
  # The node has no ACME server, so certbot fails after suil has written the credentials.
  exit: 1
  fields: ["items[].credentials"]
  data:
    server: https://localhost:14000/dir
    items: [{names: [a.example.com], by: dns, plugin: rfc2136, credentials: "dns_rfc2136_secret = SECRET\n"}]
containers:
  before: install_packages busybox && mkdir -p /etc/containers /srv/podman/registry && touch /srv/podman/registry/localhost_box:1
  fields: ["items[].secrets", "registries[].password"]
  data:
    items: [{name: web, image: "localhost/box:1", ports: ["8080:80"], secrets: {TOKEN: SECRET}}]
    registries: [{address: localhost, user: kim, password: SECRET}]
files:
  fields: ["files.*.secret"]
  data: {files: {/etc/token: {secret: SECRET}}}
mariadb:
  fields: ["users[].password"]
  data: {users: [{name: shop, password: SECRET}]}
nginx:
  before: openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=a.example.com -keyout /root/key.pem -out /etc/ssl/a.pem 2>/dev/null
  fields: ["sites[].key", "sites[].users[].password"]
  # openssl ignores the text before a key.
  key_file: /root/key.pem
  data:
    sites: [{name: a.example.com, root: /srv, certificate: /etc/ssl/a.pem, key: "SECRET\nKEY_FILE", users: [{name: kim, password: SECRET}]}]
postgresql:
  fields: ["users[].password"]
  data: {users: [{name: shop, password: SECRET}]}
postgresql as a replica:
  before: |
    systemctl stop postgresql@15-main && mv /var/lib/postgresql/15/main /var/lib/postgresql/15/earlier
    pg_createcluster 15 primary --port 5440 --start -- --auth=trust
  fields: [replica_of.password]
  data: {replica_of: {address: 127.0.0.1, port: 5440, user: postgres, password: SECRET}}
valkey:
  fields: [password]
  data: {password: SECRET}
