# shellcheck shell=sh disable=SC2154
# Compares the rules in `admitted`, whose items are PROTOCOL,PORTS,SOURCE, with the firewall that suil replaces.
# Needs read-chains.sh. The module defines filter_ufw_ports and filter_firewalld_ports.

has_earlier_firewall() {
    has_ufw || has_firewalld || { has_earlier_rules && read_earlier_rules | grep -q "input.*drop"; }
}

# filter_earlier_ports LINES: prints what the present firewall allows of these ports, as keep-ufw-ports.sh does.
filter_earlier_ports() {
    ! has_ufw || printf '%s\n' "$1" | filter_ufw_ports
    ! has_firewalld || printf '%s\n' "$1" | filter_firewalld_ports
    {
        ! has_earlier_rules || read_earlier_rules
        printf '%s\n' "$1"
    } | awk -F '\t' '
        function has_port(rule, port, words, at, ends) {
            if (!sub(/.*dport /, "", rule)) return rule !~ /icmp|protocol|l4proto|ct state|iif(name)? "?lo/
            for (at = split(rule, words, /[ ,]+/); at > 0; at--) if (words[at] ~ /^[0-9]+(-[0-9]+)?$/) {
                if (split(words[at], ends, "-") == 1) ends[2] = ends[1]
                if (ends[1] + 0 <= port && port <= ends[2] + 0) return 1
            }
        }
        NF > 1 && $3 != "forward" && $3 != "output" && $4 ~ /(^| )accept( |$)/ && $4 !~ /^policy/ { rules[$4] = 1 }
        NF > 1 { next }
        {
            found = ""
            for (rule in rules) if (has_port(rule, $0 + 0) && rule !~ ($0 ~ /\/tcp/ ? "udp dport" : "tcp dport")) {
                if (rule !~ /saddr|iif/) { print "nftables allows " $0; next }
                found = found " by " rule
            }
            if (found != "") print "nftables allows " $0 ", but only" found
        }'
}

list_wider_access() {
    list_ending_limits
    has_earlier_firewall || return 0
    [ "$incoming" = drop ] || echo 'all ports would be open, because the data accepts all incoming traffic'

    filter_earlier_ports "$(printf '%s\n' "$admitted" | tr ' ' '\n' | awk -F , '{ print $2 "/" $1, $3 }')" | awk '
        (at = index($0, ", but only ")) {
            source = $4; sub(/,$/, "", source); sub(/\/(32|128)$/, "", source)
            limit = substr($0, at + 11); words = " " limit " "; gsub(/,|\/(32|128) /, " ", words)
            if (index(words, " " source " ")) next
            print $3 " would be open to " (source == "any" ? "everyone" : source) ", but " $1 " allows it only " limit
        }'
}

# Prints a line if everyone can reach the SSH port now, unless the node is new.
print_open_ssh_port() {
    if grep -qs '^# Written by suil' "$path"; then
        grep -qx " *tcp dport $ssh_port accept" "$path" || return 0
    elif has_earlier_firewall; then
        ! filter_earlier_ports "$ssh_port/tcp any" | grep -q ', but only ' || return 0
    else
        [ -s /var/lib/suil/managed ] || last -n 50 2>/dev/null | grep -q ' pts/' || return 0
    fi
    echo "port $ssh_port is open to everyone now, and suil can test only its own login"
}
