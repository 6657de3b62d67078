before: |
  echo 'get() { curl -4sk --resolve "$1:443:127.0.0.1" -H "Host: $1" "${2:-http://localhost/}"; }' >/root/functions
  install_packages nginx curl
  for name in hand old new 'a;b c'; do mkdir -p "/srv/$name"; echo "$name" >"/srv/$name/index.html"; done
  cd /etc/nginx
  sed -i 's/^http {/&\nlimit_req_zone $binary_remote_addr zone=one:1m rate=99r\/s;/' nginx.conf
  echo 'server { listen 80; server_name hand.example; root /srv/hand; limit_req zone=one burst=99; }' >conf.d/hand.conf
  echo 'server { listen 80; server_name wiki.example; root /srv/old; }' >conf.d/00-wiki.conf
  sed -i /server_tokens/d nginx.conf; echo 'server_tokens on;' >conf.d/tokens.conf
  systemctl enable nginx; systemctl restart nginx
whole: is hand get hand.example
steps:
  - data: |
      modules: [nginx]
      nginx:
        settings: {server_tokens: "", server_names_hash_bucket_size: 128}
        extra: limit_req_zone $binary_remote_addr zone=one:1m rate=99r/s;
        sites:
          - {name: wiki.example, root: /srv/new}
          - {name: a-name-that-is-longer-than-the-usual-bucket-of-nginx.example, root: "/srv/a;b c"}
    take_over: nginx
    fails: ["`wiki.example` is `/etc/nginx/conf.d/00-wiki.conf`"]
    holds: is 'a;b c' get a-name-that-is-longer-than-the-usual-bucket-of-nginx.example
  - run: mv /etc/nginx/conf.d/00-wiki.conf /root
    holds: soon is new get wiki.example
  - run: cp /root/00-wiki.conf /etc/nginx/conf.d
    fails: ["`wiki.example` is `/etc/nginx/conf.d/00-wiki.conf`"]
    holds: soon is old get wiki.example
  - run: sed -i s/wiki.example/other.example/ /etc/nginx/conf.d/00-wiki.conf
    holds: soon is new get wiki.example
  - data: |
      modules: [nginx]
      nginx:
        settings: {server_tokens: "", server_names_hash_bucket_size: 128}
        extra: limit_req_zone $binary_remote_addr zone=one:1m rate=99r/s;
        absent_sites: [00-wiki]
        sites: [{name: wiki.example, root: /srv/new}]
    holds: is new get wiki.example
  # On an address that a site names, nginx knows no other site.
  - run: echo 'server { listen 127.0.0.2:80; server_name status; } server { listen 192.0.2.7:80; server_name other; }' >/etc/nginx/sites-enabled/a; sysctl -w net.ipv4.ip_nonlocal_bind=1
    says: [nothing to do]
  - run: echo 'server { listen OWN_ADDRESS; server_name other; root /srv/old; }' >/etc/nginx/sites-enabled/a; systemctl restart nginx
    fails: ["`wiki.example` is `/etc/nginx/sites-enabled/a`", "because of `listen OWN_ADDRESS`", data/roles/]
    holds: is old get wiki.example http://OWN_ADDRESS/
  - data: |
      modules: [nginx]
      nginx:
        settings: {server_tokens: "", server_names_hash_bucket_size: 128}
        extra: limit_req_zone $binary_remote_addr zone=one:1m rate=99r/s;
        sites: [{name: wiki.example, root: /srv/new, extra: listen OWN_ADDRESS:80;}]
    holds: soon is new get wiki.example http://OWN_ADDRESS/
  - run: echo 'server { listen 192.0.2.7:80; server_name wiki.example; }' >/etc/nginx/sites-enabled/a
    fails: ["because of `listen 192.0.2.7:80`"]
  - run: echo 'server { listen OWN_ADDRESS:8080; }' >/etc/nginx/sites-enabled/a; systemctl restart nginx; rm /etc/nginx/sites-enabled/a
    data: |
      modules: [nginx]
      nginx:
        settings: {server_tokens: "", server_names_hash_bucket_size: 128}
        extra: limit_req_zone $binary_remote_addr zone=one:1m rate=99r/s;
        sites: [{name: wiki.example, root: /srv/new, listen: 8080}]
    fails: ["it already listens on port 8080 at a different address: run `systemctl stop nginx.service`"]
  - run: systemctl stop nginx
    holds: is new get wiki.example http://OWN_ADDRESS:8080/
  - data: |
      modules: [nginx]
      nginx:
        settings: {server_tokens: "", server_names_hash_bucket_size: 128}
        extra: limit_req_zone $binary_remote_addr zone=one:1m rate=99r/s;
        sites: [{name: wiki.example, root: /srv/new}]
  # The first site of a port answers for unknown names.
  - run: echo 'server { listen 8081; server_name shop; root /srv/hand; }' >/etc/nginx/sites-enabled/shop; systemctl reload nginx
    data: |
      modules: [nginx]
      nginx:
        settings: {server_tokens: "", server_names_hash_bucket_size: 128}
        extra: limit_req_zone $binary_remote_addr zone=one:1m rate=99r/s;
        sites: [{name: wiki.example, root: /srv/new}, {name: second.example, root: /srv/new, listen: 8081}]
    fails: ["unknown names on port 8081, in place of /etc/nginx/sites-enabled/shop:1", so suil does not change]
  - run: sed -i 's/8081/& default_server/' /etc/nginx/sites-enabled/shop
    holds: soon is new get second.example http://localhost:8081/; is hand get www.shop http://localhost:8081/
  # A rename that keeps the old name as an alias.
  - data: |
      modules: [nginx]
      nginx:
        settings: {server_tokens: "", server_names_hash_bucket_size: 128}
        extra: limit_req_zone $binary_remote_addr zone=one:1m rate=99r/s;
        sites: [{name: www.example, aliases: [wiki.example], root: /srv/old}]
    fails: ["`wiki.example` is `/etc/nginx/conf.d/wiki.example.conf`"]
  - prune: yes
    holds: is old get wiki.example
