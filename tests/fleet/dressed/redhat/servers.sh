# shellcheck shell=bash disable=SC2034,SC2154,SC2016
# The servers of EL's own repositories.

pack_servers() { # redis | valkey
    pack_nginx
    pack_php
    pack_mariadb
    pack_postgresql
    pack_key_value_server "$1"

    # EL 9: dnsmasq.service, dnsmasq-2.81-configuration.patch
    package dnsmasq 2.85
    add_account dnsmasq /var/lib/dnsmasq
    take /usr/sbin/dnsmasq
    put /etc/dnsmasq.conf < <(printf '%s\n' user=dnsmasq group=dnsmasq interface=lo bind-interfaces \
        conf-dir=/etc/dnsmasq.d,.rpmnew,.rpmsave,.rpmorig)
    put_folder /etc/dnsmasq.d
    put_service dnsmasq After=network.target Type=forking PIDFile=/run/dnsmasq.pid ExecStart=/usr/sbin/dnsmasq
    publish base

    # No package of EL: a certificate authority and an exporter for the tests.
    package test-programs 1
    take /usr/bin/prometheus-node-exporter
    take /usr/bin/pebble
    take /usr/bin/pebble-challtestsrv
    publish base
}

# EL 9, stream 1.22: nginx.spec, nginx.conf, nginx.service
pack_nginx() {
    local name
    package nginx-filesystem 1.22.1
    add_account nginx /var/lib/nginx
    put_folder /etc/nginx/conf.d
    put_folder /etc/nginx/default.d
    put_folder /etc/systemd/system/nginx.service.d
    publish base

    package nginx 1.22.1 nginx-filesystem
    take /usr/sbin/nginx
    for name in fastcgi.conf fastcgi_params mime.types scgi_params uwsgi_params; do take "/etc/nginx/$name"; done
    put /etc/nginx/nginx.conf <<'END'
user nginx;
worker_processes auto;
error_log /var/log/nginx/error.log notice;
pid /run/nginx.pid;
include /usr/share/nginx/modules/*.conf;
events { worker_connections 1024; }
http {
    log_format main '$remote_addr [$time_local] "$request" $status';
    access_log /var/log/nginx/access.log main;
    sendfile on;
    tcp_nopush on;
    keepalive_timeout 65;
    types_hash_max_size 4096;
    include /etc/nginx/mime.types;
    default_type application/octet-stream;
    include /etc/nginx/conf.d/*.conf;
    server {
        listen 80;
        listen [::]:80;
        server_name _;
        root /usr/share/nginx/html;
        include /etc/nginx/default.d/*.conf;
    }
}
END
    echo 'Test page' | put /usr/share/nginx/html/index.html
    put_folder /usr/share/nginx/modules
    put_folder /var/lib/nginx 770 nginx:root
    put_folder /var/log/nginx 711
    put_service nginx After=network-online.target Wants=network-online.target Type=forking PIDFile=/run/nginx.pid \
        'ExecStartPre=/usr/bin/rm -f /run/nginx.pid' 'ExecStartPre=/usr/sbin/nginx -t' ExecStart=/usr/sbin/nginx \
        'ExecReload=/usr/sbin/nginx -s reload' KillSignal=SIGQUIT TimeoutStopSec=5 KillMode=mixed PrivateTmp=true
    publish base
}

# EL 9, stream 8.1: php.spec, php-fpm.conf, php-fpm-www.conf, php-fpm.service, php-fpm.wants, nginx-fpm.conf, nginx-php.conf
pack_php() {
    local version wrapper='#!/bin/sh\nPHPRC=/etc PHP_INI_SCAN_DIR=${PHP_INI_SCAN_DIR-/etc/php.d} exec /usr/libexec/debian/%s "$@"\n'
    version=$(ls "$el_programs/etc/php")

    package php-common "$version"
    printf '%s\n' 'memory_limit = 128M' {pdo_mysql,mysqli}'.default_socket = /var/lib/mysql/mysql.sock' | put /etc/php.ini
    put_folder /etc/php.d
    publish base

    package php-cli "$version" php-common
    take "/usr/bin/php$version" /usr/libexec/debian/php
    # shellcheck disable=SC2059
    printf "$wrapper" php | put /usr/bin/php 755
    publish base

    package httpd-filesystem 2.4
    add_account apache /usr/share/httpd
    publish base

    package php-fpm "$version" php-common httpd-filesystem nginx-filesystem
    take "/usr/sbin/php-fpm$version" /usr/libexec/debian/php-fpm
    # shellcheck disable=SC2059
    printf "$wrapper" 'php-fpm -y /etc/php-fpm.conf' | put /usr/sbin/php-fpm 755
    put /etc/php-fpm.conf < <(printf '%s\n' 'include=/etc/php-fpm.d/*.conf' '[global]' 'pid = /run/php-fpm/php-fpm.pid' \
        'error_log = /var/log/php-fpm/error.log' 'daemonize = yes')
    put /etc/php-fpm.d/www.conf < <(printf '%s\n' '[www]' 'user = apache' 'group = apache' 'listen = /run/php-fpm/www.sock' \
        'listen.acl_users = apache,nginx' 'listen.allowed_clients = 127.0.0.1' 'pm = dynamic' 'pm.max_children = 50' \
        'pm.start_servers = 5' 'pm.min_spare_servers = 5' 'pm.max_spare_servers = 35' \
        'php_admin_value[error_log] = /var/log/php-fpm/www-error.log' 'php_admin_flag[log_errors] = on' \
        'php_value[session.save_handler] = files' 'php_value[session.save_path] = /var/lib/php/session')
    put_folder /var/lib/php/session 770 root:apache
    put_folder /var/log/php-fpm 770 apache:root
    echo 'upstream php-fpm { server unix:/run/php-fpm/www.sock; }' | put /etc/nginx/conf.d/php-fpm.conf
    echo 'index index.php index.html; location ~ \.php$ { include fastcgi.conf; fastcgi_pass php-fpm; }' |
        put /etc/nginx/default.d/php.conf
    printf '[Unit]\nWants=php-fpm.service\n' | put /usr/lib/systemd/system/nginx.service.d/php-fpm.conf
    put_service php-fpm After=network.target Type=notify 'ExecStart=/usr/sbin/php-fpm --nodaemonize' \
        'ExecReload=/bin/kill -USR2 $MAINPID' PrivateTmp=true RuntimeDirectory=php-fpm RuntimeDirectoryMode=0755
    publish base

    pack_php_extension "$version" bcmath php-common 20-bcmath
    pack_php_extension "$version" pdo php-common 20-pdo
    pack_php_extension "$version" mysqlnd php-pdo 20-mysqlnd 30-mysqli 30-pdo_mysql
}

pack_php_extension() { # VERSION NAME REQUIRED_PACKAGE FILE...
    local file
    package "php-$2" "$1" "$3"
    for file in "${@:4}"; do echo "extension=${file#*-}" | put "/etc/php.d/$file.ini"; done
    publish base
}

# EL 9: mariadb.spec, my.cnf.in, mariadb-ownsetup.patch, mysql.service.in, mariadb-prepare-db-dir.sh. The first start makes the tables.
pack_mariadb() {
    local name
    package mariadb 10.11
    for name in mariadb mariadb-admin mariadb-dump; do take "/usr/bin/$name"; done
    put_link mariadb /usr/bin/mysql
    # EL's programs have this socket built in.
    printf '[client-server]\nsocket=/var/lib/mysql/mysql.sock\n!includedir /etc/my.cnf.d\n' | put /etc/my.cnf
    echo '[client]' | put /etc/my.cnf.d/client.cnf
    publish base

    package mariadb-server 10.11 mariadb
    add_account mysql /var/lib/mysql
    take /usr/sbin/mariadbd /usr/libexec/mariadbd
    put_link ../libexec/mariadbd /usr/sbin/mariadbd
    for name in mariadb-install-db my_print_defaults resolveip; do take "/usr/bin/$name"; done
    put /etc/my.cnf.d/mariadb-server.cnf < <(printf '%s\n' '[mysqld]' datadir=/var/lib/mysql socket=/var/lib/mysql/mysql.sock \
        log-error=/var/log/mariadb/mariadb.log pid-file=/run/mariadb/mariadb.pid)
    put_folder /var/lib/mysql 755 mysql:mysql
    put_folder /var/log/mariadb 750 mysql:mysql
    echo 'd /run/mariadb 0755 mysql mysql' | put /usr/lib/tmpfiles.d/mariadb.conf
    rpm_after='systemd-tmpfiles --create mariadb.conf'
    printf '#!/bin/sh\n[ -d /var/lib/mysql/mysql ] || mariadb-install-db --rpm --user=mysql --skip-test-db\n' |
        put /usr/libexec/mariadb-prepare-db-dir 755
    put_service mariadb After=network.target Type=notify User=mysql Group=mysql ExecStartPre=/usr/libexec/mariadb-prepare-db-dir \
        'ExecStart=/usr/libexec/mariadbd --basedir=/usr $MYSQLD_OPTS' SendSIGKILL=no Restart=on-abort UMask=007 TimeoutSec=300 \
        PrivateTmp=true
    publish base
}

# EL 9, stream 15: postgresql.spec, postgresql-logging.patch; the project postgresql-setup: its unit, and `perform_initdb`
pack_postgresql() {
    local name version
    version=$(ls "$el_root/usr/lib/postgresql")

    package postgresql "$version"
    for name in createdb pg_dump pg_isready pg_restore psql; do put_link "/usr/lib/postgresql/$version/bin/$name" "/usr/bin/$name"; done
    publish base

    package postgresql-contrib "$version" postgresql
    publish base

    package postgresql-server "$version" postgresql
    add_account postgres /var/lib/pgsql /bin/bash
    for name in initdb pg_basebackup pg_controldata pg_ctl postgres; do put_link "/usr/lib/postgresql/$version/bin/$name" "/usr/bin/$name"; done
    for name in '' /data /backups; do put_folder "/var/lib/pgsql$name" 700 postgres:postgres; done
    echo 'd /run/postgresql 0755 postgres postgres' | put /usr/lib/tmpfiles.d/postgresql.conf
    rpm_after='systemd-tmpfiles --create postgresql.conf'
    sed -i -E "s/^#(logging_collector =) off/\1 on/; s/^#(log_filename =) '[^']*'/\1 'postgresql-%a.log'/
        s/^#(log_truncate_on_rotation =) off/\1 on/; s/^#(log_rotation_size =) 10MB/\1 0/; s/^#(log_rotation_age)/\1/" \
        "$el_root/usr/share/postgresql/$version/postgresql.conf.sample"
    put /usr/bin/postgresql-setup 755 <<'END'
#!/bin/sh -e
[ "$1" = --initdb ]
cd /var/lib/pgsql
runuser -u postgres -- sh -ec 'LC_ALL=C.UTF-8 initdb --pgdata=data --auth=ident >>initdb_postgresql.log; mkdir data/log'
END
    put_service postgresql After=network-online.target Type=notify User=postgres Group=postgres \
        Environment=PGDATA=/var/lib/pgsql/data 'ExecStart=/usr/bin/postgres -D ${PGDATA}' 'ExecReload=/bin/kill -HUP $MAINPID' \
        KillMode=mixed KillSignal=SIGINT TimeoutSec=0
    publish base
}

# EL 9, stream 7: redis.spec, redis.service. Fedora: valkey.spec
pack_key_value_server() { # redis | valkey
    package "$1" 7
    add_account "$1" "/var/lib/$1"
    take "/usr/bin/$1-check-rdb" "/usr/bin/$1-server"
    take "/usr/bin/$1-cli"
    put_folder "/etc/$1" 750 "$1:root"
    put "/etc/$1/$1.conf" 640 "$1:root" < <(printf '%s\n' 'bind 127.0.0.1 -::1' 'protected-mode yes' 'port 6379' 'daemonize no' \
        "logfile /var/log/$1/$1.log" 'dbfilename dump.rdb' "dir /var/lib/$1" 'appendonly no' 'lazyfree-lazy-expire no')
    put_folder "/var/lib/$1" 750 "$1:$1"
    put_folder "/var/log/$1" 750 "$1:$1"
    put_service "$1" After=network-online.target Wants=network-online.target Type=notify "User=$1" "Group=$1" \
        "ExecStart=/usr/bin/$1-server /etc/$1/$1.conf --daemonize no --supervised systemd" "RuntimeDirectory=$1" RuntimeDirectoryMode=0755
    publish base
}
