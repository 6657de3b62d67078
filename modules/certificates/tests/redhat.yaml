node: {family: redhat, release: 9}
config: {server: staging, items: [{names: [mail.example.com], by: standalone}]}
resources:
  - in_force EPEL for certbot
  - command enable EPEL for certbot
  - package certbot
  - package openssl
  - directory /etc/letsencrypt/renewal-hooks/deploy
  - directory /var/lib/letsencrypt/webroot
  - file /etc/letsencrypt/cli.ini
  - file /etc/letsencrypt/renewal-hooks/deploy/suil
  - command certificate for mail.example.com
  - service certbot-renew.timer
  - in_force hooks in /etc/letsencrypt/cli.ini
  - in_force names in the certificates
