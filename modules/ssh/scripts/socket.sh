# shellcheck shell=sh disable=SC2154
# For nodes on which systemd listens in place of sshd, as on Ubuntu. `listen` has the lines about ports for the file
# `own`.

socket_file=/etc/systemd/system/ssh.socket.d/zz-suil.conf

socket_differs() {
    listening=$(systemctl show --property Listen --value ssh.socket | sed -n 's/.*:\([0-9]*\) (Stream)$/\1/p' | sort -u)
    [ "$listening" != "$(sshd -T | sed -n 's/^listenaddress .*://p' | sort -u)" ]
}

# After a daemon-reload, systemd shows the new ports before it listens on them.
socket_lacks_port() {
    for port in $(sshd -T | sed -n 's/^listenaddress .*://p'); do
        listeners=$(ss -Hltn "sport = :$port" 2>/dev/null) && [ -z "$listeners" ] && return 0
    done
    return 1
}

# Prints the IP addresses to which other files limit the socket, or nothing if it has no limit.
list_socket_hosts() {
    systemctl cat ssh.socket | awk -v own="# $socket_file" '
        /^# \/.*\.(conf|socket)$/ { is_skipped = $0 == own || /\/generator\// }
        is_skipped || !sub(/^[ \t]*ListenStream[ \t]*=[ \t]*/, "") { next }
        NF == 0 { hosts = ""; is_open = 0 }
        /^(\[::\]:)?[0-9]+[ \t\r]*$/ { is_open = 1 }
        /^[0-9[]/ && sub(/:[0-9]+[ \t\r]*$/, "") { hosts = hosts $0 "\n" }
        END { if (!is_open) printf "%s", hosts }'
}

# The addresses as sshd would open them. Unless the data names addresses, a new port keeps the socket's limit.
list_wanted_addresses() {
    socket_hosts=$(list_socket_hosts)
    if [ -z "$socket_hosts" ] || printf '%s\n' "$listen" | grep -qi '^ListenAddress '; then
        sshd -T | sed -n 's/^listenaddress //p'
        return
    fi

    for port in $(sshd -T | sed -n 's/^listenaddress .*://p'); do
        printf '%s\n' "$socket_hosts" | sed "s/\$/:$port/"
    done
}

print_socket_file() {
    printf '%s\n' '# Written by suil.' '[Socket]' FreeBind=yes BindIPv6Only=ipv6-only ListenStream=
    list_wanted_addresses | sed 's/^/ListenStream=/' | sort -u
}

socket_needs_restart() {
    systemctl is-active --quiet ssh.socket 2>/dev/null || return 1
    [ "$(grep -iE '^(Port|ListenAddress|AddressFamily) ' "$own" 2>/dev/null)" = "$listen" ] || return 0

    # Without ports in the data, the socket keeps its own.
    if [ -z "$listen" ] && [ -e "$socket_file" ]; then return 0; fi
    if [ -z "$listen" ] && ! has_generator; then return 1; fi
    socket_differs || socket_lacks_port || { needs_socket_file && ! print_socket_file | cmp -s - "$socket_file"; }
}

# Ubuntu derives the socket's addresses from sshd_config by itself.
has_generator() {
    [ -d /run/systemd/generator/ssh.socket.d ]
}

needs_socket_file() {
    [ -n "$listen" ] || return 1
    [ -e "$socket_file" ] || socket_differs || { ! has_generator && printf '%s\n' "$listen" | grep -qiv '^Port '; }
}

update_socket_file() {
    systemctl daemon-reload
    if needs_socket_file; then
        mkdir -p "${socket_file%/*}"
        keep_for_undo "$socket_file"
        print_socket_file >"$socket_file.new"
        mv -f "$socket_file.new" "$socket_file"
    elif [ -e "$socket_file" ]; then
        keep_for_undo "$socket_file"
        rm "$socket_file"
    fi
}

restart_socket() {
    systemctl daemon-reload
    systemctl reset-failed ssh.socket || true
    if ! sshd_control restart ssh.socket; then
        list_wanted_addresses | sed 's/^/address in use /' | name_port_owners | grep -v ' by sshd ' >&2 || :
        return 1
    fi
    systemctl start ssh.service
}
