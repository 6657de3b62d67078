# shellcheck shell=sh disable=SC2154
# Reads the rules of others: from the kernel, from the file `path` that suil replaces, or from ufw and firewalld.
# The module defines has_ufw.

# Turns rules of nftables into lines with tabs: table, chain, hook, and one statement. Sets stay in their statement.
split_rules() {
    awk -v OFS='\t' '
        function end_statement(words) {
            if (split(text, words, " ") && depth > 1) {
                if (words[1] == "type" && words[3] == "hook") hook = words[4]
                else print table, chain, hook, text
            }
            text = ""
        }
        { sub(/#.*/, ""); gsub(/[{};]/, " & ") }
        {
            for (at = 1; at <= NF; at++) {
                if ($at == "{" && ++depth <= 2) {
                    if (depth == 1) table = text; else chain = text
                    text = hook = ""
                } else if (($at == "}" || $at == ";") && depth <= 2) {
                    end_statement()
                    depth -= $at == "}"
                } else {
                    depth -= $at == "}"
                    text = text (text == "" ? "" : " ") $at
                }
            }
            if (depth <= 2) end_statement()
        }'
}

# True if the file is loaded at a boot, and suil has not written it. The mark is usually in its second line.
has_earlier_rules() {
    [ -f "$path" ] || return 1
    { read -r _ && IFS= read -r second_line; } <"$path" && case $second_line in '# Written by suil'*) return 1 ;; esac
    ! grep -q '^# Written by suil' "$path" && systemctl is-enabled --quiet nftables
}

read_earlier_rules() {
    { unshare -n sh -c "nft -f $path && nft -s list ruleset" 2>/dev/null || cat "$path"; } | split_rules
}

has_firewalld() {
    [ -d /etc/firewalld ] && { systemctl is-enabled --quiet firewalld || systemctl is-active --quiet firewalld; }
}

# Prints the earlier rules that the data does not replace: all but those for incoming connections.
list_ending_rules() {
    ! has_earlier_rules || read_earlier_rules |
        awk -F '\t' -v path="$path" '
            $3 == "" || $3 == "input" || $4 == "policy accept" || $3 $4 == "forwardpolicy drop" { next }
            # Such a rule matters only beside one that drops, which is printed.
            $3 != "forward" && $4 ~ /(^| )(accept|counter)( comment .*)?$/ && $4 !~ / set / { next }
            { print path ": " $1 ", " $2 ": " $4 }'
    ! has_ufw || awk '
        /^\*/ { is_filter = $1 == "*filter" }
        /^-[AI] / && !is_filter { print FILENAME ":" FNR ": " $0 }' /etc/ufw/before*.rules /etc/ufw/after*.rules
    ! has_firewalld ||
        grep -Hns -e '<masquerade' -e '<forward-port' /etc/firewalld/zones/*.xml /etc/firewalld/policies/*.xml || :
}

# Prints the earlier rules that shut out certain hosts, or packets that the node would pass on. `forward` is the value
# in the data.
list_ending_limits() {
    [ "$forward" = leave ] && grep -qsx 1 /proc/sys/net/ipv4/ip_forward /proc/sys/net/ipv6/conf/all/forwarding &&
        is_router=1 || is_router=0
    ! has_earlier_rules || read_earlier_rules | awk -F '\t' -v path="$path" -v is_router="$is_router" '
        $3 == "input" && $4 ~ /saddr/ && $4 !~ /(^| )accept( |$)/ || is_router && $3 $4 == "forwardpolicy drop" {
            print path ": " $1 ", " $2 ": " $4
        }'
    ! has_firewalld || for file in /etc/firewalld/zones/*.xml /etc/firewalld/policies/*.xml \
        /etc/firewalld/direct.xml; do
        [ ! -f "$file" ] || awk '
            /<rule[ >]/ { place = FILENAME ":" FNR ":" }
            place != "" { $1 = $1; place = place " " $0 }
            /<zone .*target="(DROP|%%REJECT%%)"/ { is_closed = 1 }
            is_closed && place == "" && /<source / { $1 = $1; print FILENAME ":" FNR ": " $0 }
            /<\/rule>/ { if (place !~ /<accept *\/>/) print place; place = "" }' "$file"
    done
    has_ufw || return 0
    awk '$2 == "tuple" && $4 !~ /^allow/ {
        sub(/^### tuple ### /, ""); print FILENAME ":" FNR ": " $0
    }' /etc/ufw/user*.rules
    [ "$is_router" = 0 ] || grep -HnE '^DEFAULT_FORWARD_POLICY="?(DROP|REJECT)' /etc/default/ufw || :
}

# A packet must pass all tables: those in force, and those that netfilter-persistent loads at the next boot.
list_dropping_tables() {
    ruleset=$(nft -s list ruleset 2>/dev/null)
    has_only_own_table "$ruleset" || printf '%s\n' "$ruleset" | find_dropping_tables 'stays closed'
    saved=/etc/iptables/rules.v4
    [ -s $saved ] && systemctl is-enabled --quiet netfilter-persistent || return 0
    unshare -n sh -c "iptables-restore <$saved && nft -s list ruleset" 2>/dev/null |
        find_dropping_tables "is closed at boot by $saved"
}

has_only_own_table() { # RULESET
    case $1 in *'table '*'table '*) return 1 ;; '' | 'table inet suil {'*) return 0 ;; esac
    return 1
}

# find_dropping_tables WORDS: prints the tables on stdin that end by dropping, and have no rule for a port of `allowed`,
# whose items are PROTOCOL,PORTS,SOURCE.
find_dropping_tables() {
    split_rules | awk -F '\t' -v allowed="$allowed" -v state="$1" '
        function has_port(ports, port, count, items, ends, at) {
            for (count = split(ports, items, " "); ++at <= count; ) {
                if (split(items[at], ends, "-") == 1) ends[2] = ends[1]
                if (ends[1] + 0 <= port && port <= ends[2] + 0) return 1
            }
        }
        $1 == "table inet suil" || $1 !~ /^table (inet|ip) / { next }
        { all[$1] = all[$1] " " $4 " " }
        $3 == "input" && $4 ~ /^(counter |log (prefix "[^"]*" )?)*(policy drop|drop|reject|xt target "REJECT")/ {
            dropping[$1] = $2
        }
        $3 == "input" && $4 ~ /^(counter )?accept/ || $4 ~ /xt match "(multiport|set)"/ { is_unknown[$1] = 1 }
        $4 ~ /dport|^elements/ {
            for (at = split($4, words, /[ ,]+/); at > 0; at--) if (words[at] ~ /^[0-9]+(-[0-9]+)?$/) {
                for_some[$1] = for_some[$1] " " words[at]
                if ($4 !~ /saddr [^!]/ || $4 ~ /saddr 0\.0\.0\.0\/0/) for_all[$1] = for_all[$1] " " words[at]
            }
        }
        END {
            for (table in dropping) for (at = split(allowed, rules, " "); at > 0 && !(table in is_unknown); at--) {
                split(rules[at], rule, ",")
                if (!has_port(rule[3] == "any" ? for_all[table] : for_some[table], rule[2] + 0) &&
                    !index(all[table], " " rule[3] " "))
                    print "the " toupper(rule[1]) " port `" rule[2] "` " state ": " \
                        dropping[table] " of " table " drops it"
            }
        }' | sort
}
