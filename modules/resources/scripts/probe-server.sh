# shellcheck shell=sh disable=SC2154
# Requests the start page at each port of `server`, which is Apache or HAProxy, and connects to its backends.

read_haproxy_files() {
    [ "$server" != haproxy ] || cat /etc/haproxy/*.cfg /etc/haproxy/conf.d/*.cfg
}

list_virtual_hosts() {
    [ "$server" = haproxy ] || apachectl -S || "$server" -S
}

# A request could confuse the program behind a TCP proxy, so only the usual ports are asked there.
ports=.
if [ "$server" = haproxy ]; then
    modes=$(read_haproxy_files | awk '$1 == "mode" { print $2 }' | sort -u)
    [ "$modes" = http ] || ports='^(80|443)$'
fi

list_pages() {
    { list_virtual_hosts; ss -Hltnp; } | awk -v server="$server" -v ports="$ports" '
        $1 == "port" && $3 == "namevhost" { names[$2] = names[$2] " " $4 }
        NF == 3 && $3 ~ /^[(]/ && sub(/.*:/, "", $1) { names[$1] = names[$1] " " $2 }

        $1 == "LISTEN" && index($6, "\"" server "\"") {
            address = port = $4
            sub(/.*:/, "", port); sub(/:[0-9]+$/, "", address)
            if (port !~ ports || seen[port]++) next

            address = address == "[::]" ? "[::1]" : address ~ /^(0\.0\.0\.0|\*)$/ ? "127.0.0.1" : address
            shown_port = port ~ /^(80|443)$/ ? "" : ":" port
            count = split(port in names ? names[port] : "localhost", words, " ")
            for (at = 1; at <= count; at++)
                if (words[at] ~ /^[A-Za-z0-9.-]+$/)
                    print "page", (port ~ /443$/ ? "https://" : "http://") words[at] shown_port "/", address
        }'
}

# A database may ban a host that connects without logging in, so TCP backends are left out.
list_haproxy_backends() {
    read_haproxy_files | awk '
        { sub(/#.*/, "") }
        $1 ~ /^(defaults|frontend|backend|listen|peers|ring)$/ { section = $1; name = $2; mode = default_mode }
        $1 == "mode" { mode = $2; if (section == "defaults") default_mode = mode }

        section ~ /^(backend|listen)$/ && $1 == "server" && mode == "http" && !/[ \t](backup|disabled)([ \t]|$)/ {
            if ($3 ~ /^[][A-Za-z0-9._:-]+:[0-9]+$/) print "backend", name, $2, $3
        }'
}

read_apache_files() {
    { apachectl -t -D DUMP_INCLUDES || "$server" -t -D DUMP_INCLUDES; } | sed -n 's/^ *([0-9*]*) //p' |
        while IFS= read -r file; do cat "$file" && echo; done
}

# A member with a `status` is a spare or switched off.
list_apache_backends() {
    read_apache_files | tr -d '"\r' | awk '
        { directive = tolower($1); url = $2 ~ /^[a-z]+:\/\// ? $2 : $3 }
        directive == "<virtualhost" { site = "localhost" }
        directive == "servername" { site = $2 }
        directive !~ /^(balancermember|proxypass)$/ || /status=/ || url !~ /^(https?|wss?|ajp|fcgi):/ { next }

        {
            split(url, parts, "/")
            address = parts[3]
            if (address !~ /:[0-9]+$/ && url ~ /^(http|ws)/) address = address (parts[1] ~ /s:$/ ? ":443" : ":80")
            name = site == "" ? "localhost" : site
            if (address ~ /^[][A-Za-z0-9._:-]+:[0-9]+$/ && !seen[name, address]++)
                print "backend", name, ++count[name], address
        }'
}

list_backends() {
    if [ "$server" = haproxy ]; then list_haproxy_backends; else list_apache_backends; fi
}

{ list_pages; list_backends; } | {
    count=0
    while read -r kind first second third; do
        case $kind in
            page) if health_asks "page $first"; then probe_page "$first" "$second" & fi ;;
            backend) probe_upstreams "backend $first" '' "$second" "$third" & ;;
        esac
        count=$((count + 1))
        if [ $((count % 8)) = 0 ] || [ -n "${health_only:-}" ]; then wait; fi
    done
    wait
}
