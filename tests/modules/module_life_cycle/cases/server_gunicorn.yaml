# An application behind nginx that logs in to PostgreSQL over localhost. All was set up by hand.
before: |
  echo 'get() { curl -4sk --resolve "$1:443:127.0.0.1" -H "Host: $1" -w " %{http_code}" "${2:-http://localhost/}"; }' >/root/functions
  install_packages postgresql gunicorn
  runuser -u postgres -- psql -c "CREATE USER app PASSWORD 'x'" -c 'CREATE DATABASE app OWNER app'
  printf '%s\n' 'import subprocess' 'def app(_, start):' \
    '    page = subprocess.check_output(["psql", "-XAt", "postgresql://app:x@127.0.0.1/app", "-c", "SELECT 7"])' \
    '    start("200 OK", [])' '    return [page.strip()]' >/srv/app.py
  printf '[Service]\nUser=www-data\nExecStart=/usr/bin/gunicorn --chdir /srv app:app\n[Install]\nWantedBy=multi-user.target\n' >/etc/systemd/system/app.service
  echo 'server { listen 80; server_name app.example; location / { proxy_pass http://127.0.0.1:8000; } }' >/etc/nginx/sites-enabled/app
  systemctl enable --now app nginx; systemctl reload nginx
whole: soon is '7 200' get app.example
steps:
  - data: "{modules: [postgresql, nginx]}"
    take_over: nginx
  # The site is not in the data, and the rule for localhost is now the only one.
  - data: "{modules: [postgresql, nginx], postgresql: {access: [{database: other, user: other, from: 127.0.0.1/32}]}}"
    fails: ["http://app.example/ answered 200 before the run, and answers 500 now", the whole run was undone]
  - data: "{modules: [postgresql, nginx], postgresql: {access: [{database: app, user: app, from: 127.0.0.1/32}]}}"
