before: |
  echo 'show() { echo | openssl s_client -connect localhost:443 -servername "$1" 2>/dev/null | openssl x509 -noout -text; }' >/root/functions
  install_packages pebble certbot curl; mkdir -p /root/pebble /etc/letsencrypt/live/hand; cd /root/pebble
  echo kept >/etc/letsencrypt/live/hand/cert.pem
  openssl req -x509 -newkey rsa:2048 -nodes -days 30 -subj /CN=localhost -addext subjectAltName=DNS:localhost -keyout key.pem -out cert.pem
  cp cert.pem /usr/local/share/ca-certificates/pebble.crt; update-ca-certificates
  systemd-run -q pebble-challtestsrv -defaultIPv4 127.0.0.1 -defaultIPv6 '' -dns01 127.0.0.1:8053 -http01 '' -https01 '' -tlsalpn01 '' -management 127.0.0.1:8055
  for n in 0 1; do
    echo '{"pebble": {"listenAddress": "127.0.0.1:1400'$n'", "managementListenAddress": "127.0.0.1:1500'$n'",
      "certificate": "cert.pem", "privateKey": "key.pem", "httpPort": 80, "tlsPort": 443}}' >$n.json
    systemd-run -q -d -E PEBBLE_VA_NOSLEEP=1 -E PEBBLE_WFE_NONCEREJECT=0 pebble -config $n.json -dnsserver 127.0.0.1:8053
    until curl -fs -o /dev/null https://localhost:1400$n/dir; do sleep 0.2; done
    curl -s https://localhost:1500$n/intermediates/0 | openssl x509 -noout -subject | sed 's/.*= *//' >issuer-$n
  done
whole: is kept cat /etc/letsencrypt/live/hand/cert.pem
steps:
  - data: |
      modules: [nginx, certificates]
      nginx: {sites: [{name: a.example.com, root: /srv, certificate: acme}]}
      certificates: {items: [{names: [b.example.com]}]}
    fails: [expected an item with that name]
  - run: echo 'deploy-hook = systemctl reload postfix' >/etc/letsencrypt/cli.ini
    data: "{modules: [certificates]}"
    fails: ["/etc/letsencrypt/cli.ini:1: deploy-hook would be dropped"]
    holds: has postfix cat /etc/letsencrypt/cli.ini; rm /etc/letsencrypt/cli.ini
  - data: |
      modules: [nginx, certificates]
      nginx:
        sites: [{name: a.example.com, root: /srv, certificate: acme}, {name: b.example.com, root: /srv, certificate: acme, redirect_to_https: yes}]
      certificates: {server: "https://localhost:14000/dir", items: [{names: [a.example.com, b.example.com]}]}
    holds: |
      soon has "$(cat /root/pebble/issuer-0)" show b.example.com; soon has id-ecPublicKey show b.example.com
      is '301 https://b.example.com/a?b' curl -so /dev/null -w '%{http_code} %{redirect_url}' -H 'Host: b.example.com' 'localhost/a?b'
      is 404 curl -sko /dev/null -w '%{http_code}' -H 'Host: b.example.com' https://localhost/a
  - data: |
      modules: [nginx, certificates]
      nginx: {sites: [{name: a.example.com, aliases: [B.example.com, c.example.com], root: /srv, certificate: acme}]}
      certificates: {server: "https://localhost:14000/dir", key: rsa, items: [{names: [a.example.com, b.example.com]}]}
    says: ["does not cover them\n --> data/roles/", "^\nnote: `c.example.com` of the site a.example.com\nhelp"]
    prune: yes
    holds: "soon has 'Algorithm: rsaEncryption' show a.example.com"
    # b.example.com becomes an alias of a site without a start page.
    flags: --accept b.example.com
  - run: sed -i 's/^authenticator = .*/authenticator = standalone/' /etc/letsencrypt/renewal/a.example.com.conf
    holds: certbot renew -q --force-renewal --no-random-sleep-on-renew --cert-name a.example.com
  - run: sed -i 's#/var/lib/letsencrypt/webroot#/var/www/html#' /etc/letsencrypt/renewal/a.example.com.conf
    says: [certificate for a.example.com]
    holds: lacks /var/www/html cat /etc/letsencrypt/renewal/a.example.com.conf
  - data: |
      modules: [nginx, certificates]
      nginx:
        sites: [{name: a.example.com, root: /srv, certificate: acme}, {name: z.example.com, root: /srv, certificate: acme, default_site: yes}]
      certificates: {server: "https://localhost:14001/dir", items: [{names: [a.example.com]}, {names: [z.example.com]}]}
    # The run removes Debian's default site, so it is a takeover, and it also drops two aliases.
    take_over: nginx
    says: [these names will no longer be covered by their certificate, "note: b.example.com, in the certificate `a.example.com`\nhelp"]
    prune: yes
    holds: |
      soon has "$(cat /root/pebble/issuer-1)" show a.example.com; soon has 'Algorithm: rsaEncryption' show a.example.com
      soon has DNS:z.example.com show unknown.example.com
  # A service that has no reload.
  - run: systemd-run -q -u chat sleep 9999; systemctl show -P MainPID chat >/root/chat
    data: |
      modules: [nginx, certificates]
      nginx: {sites: [{name: a.example.com, root: /srv, certificate: acme}]}
      certificates: {server: "https://localhost:14000/dir", items: [{names: [a.example.com], reload: [chat]}]}
    holds: lacks "$(cat /root/chat)" systemctl show -P MainPID chat
  # A certificate that is not in the data keeps its own server.
  - run: certbot renew -q --force-renewal --no-random-sleep-on-renew --cert-name z.example.com
    holds: has "$(cat /root/pebble/issuer-1)" openssl x509 -noout -issuer -in /etc/letsencrypt/live/z.example.com/cert.pem
  # A certificate that was made by hand keeps its options when it gets another name.
  - run: |
      certbot certonly -q --webroot -w /var/lib/letsencrypt/webroot --server https://localhost:14000/dir --cert-name a.example.com \
        -d a.example.com --force-renewal --key-type rsa --rsa-key-size 3072 --new-key --reuse-key \
        --pre-hook 'touch /root/before' --deploy-hook "echo \"it's, # new\" >/root/deployed"
      openssl x509 -noout -pubkey -in /etc/letsencrypt/live/a.example.com/cert.pem >/root/key
    data: |
      modules: [nginx, certificates]
      nginx: {sites: [{name: a.example.com, aliases: [b.example.com], root: /srv, certificate: acme}]}
      certificates: {server: "https://localhost:14000/dir", items: [{names: [a.example.com, b.example.com]}]}
    holds: |
      rm /root/before /root/deployed; certbot renew -q --force-renewal --no-random-sleep-on-renew --cert-name a.example.com
      ls /root/before; is "it's, # new" cat /root/deployed; has DNS:b.example.com show a.example.com
      is "$(cat /root/key)" openssl x509 -noout -pubkey -in /etc/letsencrypt/live/a.example.com/cert.pem
  - run: sed -i 's/^authenticator = .*/authenticator = standalone/; s/^pre_hook = .*/pre_hook = systemctl stop nginx/' /etc/letsencrypt/renewal/a.example.com.conf
    data: |
      modules: [nginx, certificates]
      nginx: {sites: [{name: a.example.com, aliases: [b.example.com], root: /srv, certificate: acme}]}
      certificates: {server: "https://localhost:14000/dir", key: ecdsa, items: [{names: [a.example.com, b.example.com]}]}
    says: ["these hooks will be removed, because the standalone challenge is no longer used", pre_hook]
    holds: |
      soon has id-ecPublicKey show a.example.com; lacks pre_hook cat /etc/letsencrypt/renewal/a.example.com.conf
      has /root/deployed cat /etc/letsencrypt/renewal/a.example.com.conf
