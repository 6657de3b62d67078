# shellcheck shell=sh
# The functions that the rows and the examples call on a node.
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
export PATH LC_ALL=C
cd / || exit 1

# is TEXT COMMAND…: the command prints exactly TEXT.
is() {
    is_wanted=$1
    shift
    is_found=$("$@")
    [ "$is_found" = "$is_wanted" ] || { printf 'found: %s\n' "$is_found" && return 1; }
}

# has TEXT COMMAND…: the output contains TEXT.
has() {
    has_wanted=$1
    shift
    has_found=$("$@")
    case $has_found in *"$has_wanted"*) ;; *) echo "found: $has_found" && return 1 ;; esac
}

# lacks TEXT COMMAND…: the command works, and its output does not contain TEXT.
lacks() {
    has_wanted=$1
    shift
    has_found=$("$@") || return 1
    case $has_found in *"$has_wanted"*) echo "found: $has_found" && return 1 ;; esac
}

# soon COMMAND…: the command succeeds within a minute.
soon() {
    for _ in $(seq 300); do
        "$@" >/dev/null 2>&1 && return
        sleep 0.2 # On purpose: the interval of this polling loop.
    done
    "$@"
}

# An empty /srv/c, the user `anna`, the group `devs`, and no list of suil.
start_anew() {
    find /srv/c -mindepth 1 -maxdepth 1 -type d -exec sh -c 'while mountpoint -q "$0"; do umount "$0"; done' '{}' ';' 2>/dev/null || :
    ! grep -q /srv/c/ /proc/swaps || swapoff -a
    rm -rf /srv/c /var/lib/suil /injected
    mkdir /srv/c
    id anna >/dev/null 2>&1 || useradd -m anna
    getent group devs >/dev/null || groupadd devs
}

install_packages() {
    dpkg -s "$@" >/dev/null 2>&1 || DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends "$@" >/dev/null
}

# Serves /srv/web at http://127.0.0.1:8099.
serve() {
    mkdir -p /srv/web
    systemctl is-active -q web || systemd-run -q -u web python3 -m http.server -b 127.0.0.1 -d /srv/web 8099
    soon curl -sf http://127.0.0.1:8099/
}

read_only() {
    mount -o bind,ro "$1" "$1"
}

# break_tool NAME [WORD]: the program fails, or fails if it gets this argument.
break_tool() {
    # shellcheck disable=SC2016 # for the other shell
    printf '#!/bin/sh\ncase " $* " in *"%s "*) echo broken >&2; exit 1 ;; esac\nexec %s "$@"\n' "${2:-}" "$(command -v "$1" || :)" >"/usr/local/sbin/$1"
    chmod 755 "/usr/local/sbin/$1"
}

# The tools for accounts and packages write some files themselves.
find_watched() {
    find /etc /srv/c /home -xdev ! -name '*-' ! -name ld.so.cache ! -name .pwd.lock ! -name .sudo_as_admin_successful ! -path '/etc/lvm/*' "$@"
}

list_contents() {
    find_watched -type f ! -regex '/etc/\(passwd\|g?shadow\|group\|sub.id\)' -exec sha256sum '{}' +
}

list_state() {
    find_watched ! -type d -printf '%p %y %m %u %g %l\n'
    find_watched -type f -exec sha256sum '{}' +
}

list_folders() {
    find_watched -type d -printf '%p %m %u %g\n'
}

# ACLs, capabilities, labels and other extended attributes, and the units that are enabled until the next boot.
list_attributes() {
    find_watched -exec getfattr -hd -m - -e hex --absolute-names '{}' + | awk '/^# file: / { path = substr($0, 9); next } NF { print path, $0 }'
    find /run/systemd/system -type l -printf '%p %l\n'
}

# Gives the paths of an example more state that an undo can lose.
add_attributes() {
    find /srv/c -xdev -mindepth 1 \( -type f -o -type d \) -exec setfattr -n user.contract -v 1 '{}' + 2>/dev/null || :
}

# list_replaced LIST: the files in an output of list_contents that have another content now, or none.
list_replaced() {
    sha256sum --quiet -c "$1" 2>/dev/null | sed 's/: FAILED.*//'
}

# has_original LIST PATH
has_original() {
    grep -qxF "$(sha256sum <"/var/lib/suil/originals$2" | cut -c 1-64)  $2" "$1" && is '700 root' stat -c '%a %U' /var/lib/suil/originals
}

# put_in_the_way THING PATH
put_in_the_way() {
    clear_the_way "$2"
    mkdir -p "${2%/*}" /root/victim
    echo foreign >/root/victim/file
    case $1 in
    file) echo foreign >"$2" ;;
    symlink) ln -s /root/victim/file "$2" && chown -h anna "$2" ;;
    folder_symlink) ln -s /root/victim "$2" && chown -h anna "$2" ;;
    mount) mkdir "$2" && mount -t tmpfs foreign "$2" && echo foreign >"$2/file" ;;
    esac
    list_victims >/run/victims
}

list_victims() {
    find /root/victim -printf '%p %C@\n'
    grep -c /root/victim /proc/self/mounts || :
}

# is_untouched THING PATH
is_untouched() {
    case $1 in
    file) is foreign cat "$2" ;;
    mount) is foreign cat "$2/file" ;;
    *) is "$(cat /run/victims)" list_victims ;;
    esac
}

clear_the_way() {
    while [ ! -L "$1" ] && mountpoint -q "$1"; do umount "$1"; done
    while mountpoint -q /root/victim; do umount /root/victim; done
    rm -rf "$1" /root/victim
}

# selinux_without SUBJECT FILE: removes the local rules of SELinux in this file of its store. semanage is slow.
selinux_without() {
    install_packages policycoreutils-python-utils
    ! grep -qs '^[^#]' "/var/lib/selinux/default/active/$2" || semanage "$1" -D
}

# type_of PATH: the SELinux type in its label.
type_of() {
    stat -c %C -- "$1" | cut -d : -f 3
}

# port_type PROTOCOL PORT: the type of the first rule for the port in the policy of the kernel.
port_type() {
    python3 -c 'import setools, sys
rules = setools.SELinuxPolicy("/sys/fs/selinux/policy").portcons()
print(next(r.context.type_ for r in rules if r.protocol.name == sys.argv[1] and r.ports.low <= int(sys.argv[2]) <= r.ports.high))' "$@"
}

# A server without databases and users of earlier rows.
start_postgresql() {
    install_packages postgresql
    pg_isready -q || { systemctl start postgresql && soon pg_isready -q; }
    runuser -u postgres -- psql -q -c 'DROP DATABASE IF EXISTS shop' -c 'DROP ROLE IF EXISTS report, other' 2>/dev/null
}

# sql DATABASE STATEMENTS
sql() {
    runuser -u postgres -- psql -qAt -d "$1" -c "$2"
}

# log_in PASSWORD STATEMENTS: as the user `report`.
log_in() {
    PGPASSWORD=$1 psql -qAt -h 127.0.0.1 -U report -d postgres -c "$2"
}
