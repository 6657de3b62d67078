# shellcheck shell=sh disable=SC2154
# Reads and edits the files of ifupdown that belong to the administrator. `stanzas` matches those that the data replaces.
main=/etc/network/interfaces

# Prints the options of the stanzas that suil takes over, without passwords.
list_ending_options() {
    [ -f "$main" ] || return 0
    awk -v heads=" $(grep -nE "$stanzas" "$main" | cut -d : -f 1 | tr '\n' ' ')" '
        $1 ~ /^(iface|mapping|auto|allow-.*|source|source-directory|rename)$/ { is_inside = index(heads, " " FNR " "); next }
        is_inside && NF && $1 !~ /^(#|(netmask|broadcast|network)$)/ { print FILENAME ":" FNR ": " $1 ($1 ~ /psk|key|pass/ ? "" : substr($0, index($0, $1) + length($1))) }' "$main"
}

# Prints the numbers of the lines that suil has renamed, and would not rename now.
list_free_stanzas() {
    grep -nsE '^\s*iface\s+\S+-before-suil\s' "$main" | while IFS=: read -r number line; do
        printf '%s\n' "$line" | sed 's/-before-suil//' | grep -qE "${stanzas:-^$}" || echo "$number"
    done
}

return_stanzas() {
    guard_saves suil_keep_one "$main"
    rewrite "$main" sed "$(list_free_stanzas | sed 's|$|s/-before-suil//|')" "$main"
}

reads_own_file() {
    grep -qsE '^\s*(source\s+(/etc/network/)?interfaces\.d/(\*|suil)|source-directory\s+(/etc/network/)?interfaces\.d/?)\s*$' "$main"
}

# A pattern could also switch on other files in that folder.
add_source() {
    guard_saves suil_keep_one "$main"
    # shellcheck disable=SC2016 # for the other shell
    rewrite "$main" sh -c 'echo "source $0.d/suil" && cat "$0"' "$main"
}

# The package resolvconf keeps the servers of the earlier /etc/resolv.conf only until the next boot.
list_ending_servers() {
    ! cat "$main" "$main".d/* 2>/dev/null | awk '$1 == "iface" { has_ended = $2 ~ /-before-suil$/ } !has_ended' |
        grep -qE '^\s*(iface\s.*\sdhcp|dns-nameserver)' &&
        ! grep -qs '^nameserver' /etc/resolvconf/resolv.conf.d/base /etc/resolvconf/resolv.conf.d/head /etc/resolvconf/resolv.conf.d/tail &&
        grep -s '^nameserver' /run/resolvconf/interface/original.resolvconf
}

keep_servers() {
    servers=$(list_ending_servers)
    printf '%s\n' "$servers" >>/etc/resolvconf/resolv.conf.d/base
    resolvconf -u
}
