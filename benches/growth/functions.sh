# shellcheck shell=sh disable=SC2154,SC2086
# (The benchmark sets `numbers`, which is split into words.)
# The functions that the cases call on a node, besides those of tests/resources/kind_contract/functions.sh.

# each FORMAT: prints FORMAT as a line for each number, with the number in place of `#`.
each() {
    printf '%s\n' $numbers | each_format=$1 awk '{ line = ENVIRON["each_format"]; gsub(/#/, $0, line); print line }'
}

# list_missing FORMAT: prints the paths that do not exist.
list_missing() {
    for missing_path in $(each "$1"); do [ -e "$missing_path" ] || echo "$missing_path"; done
}

remove_accounts() {
    sed -i '/^grown/d' /etc/passwd /etc/shadow /etc/group /etc/gshadow /etc/subuid /etc/subgid
    rm -rf /home/grown*
}

make_groups() {
    remove_accounts
    each 'grown#:x:2#:' >>/etc/group
    each 'grown#:!::' >>/etc/gshadow
}

make_users() {
    make_groups
    each 'grown#:x:2#:2#::/srv/g:/bin/sh' >>/etc/passwd
    each 'grown#:*:19700:0:99999:7:::' >>/etc/shadow
}

# Services without a process, which are stopped and disabled.
make_services() {
    systemctl stop 'grown*'
    rm -f /etc/systemd/system/multi-user.target.wants/grown*
    for unit_path in $(each /lib/systemd/system/grown#.service); do
        printf '[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=true\n[Install]\nWantedBy=multi-user.target\n' >"$unit_path"
    done
    systemctl daemon-reload
}

list_active_units() {
    systemctl list-units --plain --no-legend --state=active 'grown*' | cut -d ' ' -f 1
}

# Each network interface has kernel parameters of its own.
make_interfaces() {
    for interface_path in /sys/class/net/grown*; do
        [ ! -e "$interface_path" ] || echo "link del ${interface_path##*/}"
    done | ip -batch -
    each 'link add grown# type veth peer name peer#' | ip -batch -
}

remove_repositories() {
    rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*
    echo 'Acquire::http::Proxy::127.0.0.1 "DIRECT";' >/etc/apt/apt.conf.d/direct
}

# Empty repositories, in place of the node's own.
make_repositories() {
    remove_repositories
    serve
    for repository_path in $(each "/srv/web/grown#/dists/one/main/binary-$(dpkg --print-architecture)"); do
        mkdir -p "$repository_path" "${repository_path%-*}-all"
        touch "$repository_path/Packages" "${repository_path%-*}-all/Packages"
    done
}

# A repository with an empty package for each number, in place of the node's own.
make_packages() {
    list_packages | xargs -r dpkg --purge
    remove_repositories
    mkdir -p package/DEBIAN
    for package_name in $(each grown#); do
        printf 'Package: %s\nVersion: 1\nArchitecture: all\nMaintainer: nobody\nDescription: empty\n' "$package_name" |
            tee package/DEBIAN/control
        dpkg-deb -Znone -b package "$package_name.deb" >/dev/null
        printf 'Filename: ./%s.deb\nSize: %s\nSHA256: %.64s\n\n' "$package_name" \
            "$(wc -c <"$package_name.deb")" "$(sha256sum "$package_name.deb")"
    done >Packages
    echo 'deb [trusted=yes] file:/srv/g ./' >/etc/apt/sources.list.d/packages.list
    apt-get -q update
}

list_packages() {
    dpkg-query -W -f '${db:Status-Status} ${Package}\n' | sed -n 's/^installed \(grown\)/\1/p'
}

# A running PostgreSQL that has only the database `shop`, and no users.
clear_postgresql() {
    start_postgresql
    {
        sql postgres "SELECT 'DROP DATABASE ' || datname || ';' FROM pg_database WHERE datname LIKE 'grown%'"
        sql postgres "SELECT 'DROP ROLE ' || rolname || ';' FROM pg_roles WHERE rolname LIKE 'grown%'"
        echo 'CREATE DATABASE shop;'
    } | runuser -u postgres -- psql -q
}

make_postgresql_users() {
    clear_postgresql
    sql postgres "$(each 'CREATE ROLE grown# LOGIN;')"
    sql shop 'CREATE TABLE orders (id int)'
}

list_postgresql_readers() {
    sql shop "SELECT rolname FROM pg_roles WHERE has_table_privilege(rolname, 'orders', 'SELECT')"
}

# A running MariaDB that has only the database `shop`, and no users.
clear_mariadb() {
    install_packages mariadb-server
    systemctl start mariadb
    mariadb -N -e "SELECT CONCAT('DROP DATABASE ', schema_name, ';') FROM information_schema.schemata WHERE schema_name LIKE 'grown%';
        SELECT CONCAT('DROP USER ', user, '@', host, ';') FROM mysql.user WHERE user LIKE 'grown%'" | mariadb
    mariadb -e 'CREATE DATABASE IF NOT EXISTS shop'
}
