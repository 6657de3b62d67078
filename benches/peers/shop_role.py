"""The realistic role: an application behind HAProxy, with two caches, an exporter, a firewall and a nightly job."""

from node_state import Probe
from peer_role import NODE_NAME, File, Role, Service, Timer, Unit, User

FIREWALL = """#!/usr/sbin/nft -f
flush ruleset

table inet filter {
    chain input {
        type filter hook input priority filter; policy drop;
        ct state established,related accept
        iif lo accept
        tcp dport { 22, 80 } accept
    }
}
"""

HAPROXY = """global
    user haproxy
    group haproxy

defaults
    mode http
    timeout connect 5s
    timeout client 30s
    timeout server 30s

listen shop
    bind :80
    server local 127.0.0.1:8080
"""

SHOP_UNIT = """[Unit]
Description=The shop

[Service]
User=shop
ExecStart=/usr/bin/python3 -m http.server --bind 127.0.0.1 --directory /srv/shop 8080
Restart=on-failure

[Install]
WantedBy=multi-user.target
"""

SHOP_ROLE = Role(
    # BundleWrap needs the program `file` to replace a file.
    packages=("haproxy", "redis-server", "memcached", "prometheus-node-exporter", "nftables", "logrotate", "file"),
    users=(User("anna", "/bin/bash"), User("ben", "/bin/bash"), User("shop", "/usr/sbin/nologin", has_home=False)),
    directories=("/srv/shop",),
    files=(
        File("/etc/nftables.conf", FIREWALL, "0755"),
        File("/etc/haproxy/haproxy.cfg", HAPROXY),
        File("/etc/memcached.conf", "-m 128\n-p 11211\n-u memcache\n-l 127.0.0.1\n"),
        File("/etc/default/prometheus-node-exporter", 'ARGS="--web.listen-address=127.0.0.1:9100"\n'),
        File("/etc/logrotate.d/shop", "/var/log/shop.log {\n    weekly\n    rotate 8\n    missingok\n}\n"),
        File("/srv/shop/index.html", f"The shop on {NODE_NAME}\n"),
    ),
    units=(Unit("shop.service", SHOP_UNIT),),
    timers=(Timer("shop-tidy", "/usr/bin/find /var/tmp -user shop -mtime +7 -delete", "shop", "03:00"),),
    services=(
        Service("nftables", restart_on="/etc/nftables.conf"),
        Service("redis-server"),
        Service("memcached", restart_on="/etc/memcached.conf"),
        Service("prometheus-node-exporter", restart_on="/etc/default/prometheus-node-exporter"),
        Service("shop"),
        Service("haproxy", restart_on="/etc/haproxy/haproxy.cfg"),
    ),
)

# These show that the services work, and that each has read its new configuration.
SHOP_PROBES = [
    Probe("nft list ruleset | grep -o 'tcp dport.*'", "tcp dport { 22, 80 } accept"),
    Probe("redis-cli ping", "PONG"),
    Probe("ps -o args= -C memcached | grep -o -e '-m [0-9]*'", "-m 128"),
    Probe("ss -Hltn sport = 9100 | awk '{print $4}'", "127.0.0.1:9100"),
    Probe("curl -sS --max-time 5 http://127.0.0.1/", f"The shop on {NODE_NAME}"),
]
