# shellcheck shell=sh disable=SC2154,SC2016
# Prints `FORMAT-NUMBER=HEX` for each value that a program has read. `last` is the last number.
cd /srv/q/out || exit
sh ../shell
systemctl start texts
systemctl restart nginx
for at in $(seq 0 "$last"); do
    curl -s "localhost:8080/$at" >"nginx-$at"
    php -n -c ../php.ini -r 'echo get_cfg_var("v$argv[1]");' "$at" >"php-$at"
    my_print_defaults --defaults-file=../my.cnf "g$at" | tail -c +5 | head -c -1 >"mariadb-$at"
    env /usr/lib/postgresql/*/bin/postgres -C "x.v$at" -D /srv/q | head -c -1 >"postgresql-$at"
    sed -n "$((at + 1))p" ../redis.conf | redis-server - --port 0 --unixsocket /srv/q/socket --save '' --daemonize yes >/dev/null
    timeout 10 sh -c 'until [ -S /srv/q/socket ]; do sleep 0.02; done'
    redis-cli -s /srv/q/socket config get masteruser | tail -c +12 | head -c -1 >"redis-$at"
    redis-cli -s /srv/q/socket shutdown
done
# cron starts its jobs each minute.
timeout 150 sh -c 'until [ "$(ls cron-* | wc -l)" = "$(wc -l </etc/cron.d/texts)" ]; do sleep 1; done' 2>/dev/null
systemctl stop cron
while pgrep -f '/srv/q/sav[e] cron' >/dev/null; do sleep 0.2; done
for file in *; do echo "$file=$(od -An -v -tx1 "$file" | tr -d ' \n')"; done
