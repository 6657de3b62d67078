# Servers that only nginx.conf has or includes.
before: |
  echo 'get() { curl -4s -H "Host: $1" "localhost:${2:-80}"; }' >/root/functions
  install_packages nginx libnginx-mod-stream curl
  cd /etc/nginx; mkdir vhosts; echo 'server { listen 80; server_name old.example; return 200 old; }' >vhosts/old.conf
  sed -i 's|^http {|&\ninclude vhosts/*.conf;\nserver { listen 80; server_name inner.example; return 200 inner; }|' nginx.conf
  sed -i 's|^http {|&\ndeny 127.0.0.9;\nserver { listen 127.0.0.1:8080; stub_status; }|' nginx.conf
  sed -i 's|^http {|&\nallow 127.0.0.8; auth_basic_user_file /etc/nginx/staff; client_max_body_size 100m;|' nginx.conf
  echo 'tcp_nodelay on; server_tokens on; server { listen 80; server_name hand.example; gzip off; }' >conf.d/hand.conf
  sed -i /server_tokens/d nginx.conf
  echo 'stream { server { listen 15432; proxy_pass 127.0.0.1:80; } }' >>nginx.conf
  echo 'set_real_ip_from 127.0.0.1; real_ip_header X-Client;' >proxies; sed -i 's|^http {|&\ninclude proxies;|' nginx.conf
  rm modules-enabled/*stream*; sed -i '1i load_module modules/ngx_stream_module.so;' nginx.conf
  systemctl enable nginx; systemctl restart nginx
whole: has 15432 grep -rh listen /etc/nginx/nginx.conf
steps:
  - data: "{modules: [nginx], nginx: {sites: [{name: new.example, root: /srv}]}}"
    fails:
      - no longer read /etc/nginx/vhosts/old.conf
      - no longer read /etc/nginx/proxies
      - the server_name inner.example would be dropped
      - the block stream would be dropped
      - the limit deny would be dropped
      - the limit allow would be dropped
      - the limit auth_basic_user_file would be dropped
      - the limit client_max_body_size would be dropped
      - "note: /etc/nginx/conf.d/hand.conf:1: suil also sets `server_tokens`\nnote: so"
      - the port 127.0.0.1:8080 would be dropped
      - so suil does not change
    holds: is old get old.example 15432
  - run: mkdir /srv/inner; echo inner >/srv/inner/index.html
    data: |
      modules: [nginx]
      nginx:
        extra: |
          include /etc/nginx/vhosts/*.conf; deny 127.0.0.9; server { listen 127.0.0.1:8080; stub_status; gzip off; }
          allow 127.0.0.8; auth_basic_user_file /etc/nginx/staff; client_max_body_size 100m; include proxies;
        settings: {server_tokens: ""}
        main_extra: load_module modules/ngx_stream_module.so; stream { server { listen 15432; proxy_pass 127.0.0.1:80; } }
        sites: [{name: inner.example, root: /srv/inner}]
    take_over: nginx
    holds: |
      is old get old.example 15432; is inner get inner.example; has Active get any 8080; has 'gzip on' nginx -T; lacks 'size 1m' nginx -T
      has 403 curl -4s -H 'Host: inner.example' -H 'X-Client: 127.0.0.9' localhost
