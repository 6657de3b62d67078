config:
  email: admin@example.com
  items:
    - {names: [www.example.com, Example.com], reload: [postfix]}
    - {names: ["*.example.org"], by: dns, plugin: cloudflare, credentials: not a real token}
resources:
  - package certbot
  - package openssl
  - package python3-certbot-dns-cloudflare
  - directory /etc/letsencrypt/renewal-hooks/deploy
  - directory /var/lib/letsencrypt/webroot
  - file /etc/letsencrypt/cli.ini:
      content: |
        # Written by suil.
        max-log-backups = 0
        preconfigured-renewal = True
        non-interactive = True
        agree-tos = True
        email = admin@example.com
  - file /etc/letsencrypt/renewal-hooks/deploy/suil: {mode: "0755"}
  - command certificate for www.example.com:
      unless: |-
        key=ecdsa
        ! openssl x509 -in /etc/letsencrypt/live/www.example.com/cert.pem -noout -text 2>/dev/null | grep -q 'Algorithm: rsaEncryption' || key=rsa
        [ "$(openssl x509 -in /etc/letsencrypt/live/www.example.com/cert.pem -noout -ext subjectAltName | tr ', ' '\n\n' | sed -n 's/^DNS://p' | sort | tr '\n' ' ')" = 'example.com www.example.com ' ] && grep -qxF -e 'server = https://acme-v02.api.letsencrypt.org/directory' /etc/letsencrypt/renewal/www.example.com.conf && grep -qxE -e 'authenticator = (webroot|nginx|apache)' /etc/letsencrypt/renewal/www.example.com.conf
  - file /etc/letsencrypt/suil-example.org.ini: {mode: "0600"}
  - command certificate for example.org
  - service certbot.timer: {enabled: true, running: true}
  - in_force hooks in /etc/letsencrypt/cli.ini
  - in_force names in the certificates
  - in_force hooks of standalone proofs
