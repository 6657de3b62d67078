# shellcheck shell=sh disable=SC2154
# Finds what a visitor of each site relies on, in the configuration of nginx.

# list_probes: reads the output of list_directives, and prints a line for each probe. Tabs separate its kind, the site's
# URL, an address at which nginx listens, and its arguments. `skipped` has words of the form NAME,KIND, and `statuses`
# words of the form NAME,STATUS.
list_probes() {
    skipped=" $skipped " statuses=$statuses asks_pages=$asks_pages awk -F '\t' '
        BEGIN { OFS = FS }
        function add_listen(server, first, options, port, address, scheme) {
            if (first ~ /^unix:/ || options ~ / (quic|proxy_protocol) /) return
            port = match(first, /(^|:)[0-9]+$/) ? substr(first, RSTART + (RSTART > 1)) : 80
            address = first
            sub(/(^|:)[0-9]+$/, "", address)
            address = address == "[::]" ? "[::1]" : address ~ /^(0\.0\.0\.0|\*)?$/ ? "127.0.0.1" : address
            scheme = options ~ / ssl / ? "https" : "http"
            port = port == (scheme == "http" ? 80 : 443) ? "" : ":" port
            listens[server, ++listen_count[server]] = scheme "://NAME" port "/" OFS address

            if (server in schemes && (scheme == "http" || schemes[server] == "https")) return
            schemes[server] = scheme; addresses[server] = address; ports[server] = port
        }
        function add_site(server, name, at, line) {
            for (at = 1; at <= listen_count[server]; at++) {
                line = listens[server, at]; sub(/NAME/, name, line)
                print "site", line
            }
        }
        function find_url(server, name) { return schemes[server] "://" name ports[server] "/" }
        function add_probe(kind, server, name, words) {
            if (!index(ENVIRON["skipped"], " " name "," kind " ") && !seen[kind, find_url(server, name), words]++)
                print kind, find_url(server, name), addresses[server], words
        }
        function add_upstreams(server, name, target, count, at, members, scheme) {
            scheme = target; sub(/:.*/, "", scheme)
            sub(/^https?:\/\//, "", target)
            if (target !~ /^unix:/) sub(/\/.*/, "", target)
            count = split(target in upstreams ? upstreams[target] : target, members, " ")

            for (at = 1; at <= count; at++) {
                if (members[at] !~ /^unix:|:[0-9]+$/) members[at] = members[at] (scheme == "https" ? ":443" : ":80")
                if (members[at] ~ /^[][A-Za-z0-9._:\/-]+$/ && !is_probed[server, members[at]]++)
                    add_probe("upstreams", server, name, ++upstream_count[server] OFS members[at])
            }
        }

        { count = split($5, words, " "); place = $4 }
        place ~ /^http > upstream / && words[1] == "server" && $5 !~ / (backup|down)( |$)/ {
            split(place, blocks, " ")
            upstreams[blocks[4]] = upstreams[blocks[4]] " " words[2]
        }
        place $5 == "http > server" { servers++ }
        !sub(/^http > server > /, "", place) { next }

        place == "" && words[1] == "server_name" { names[$3] = names[$3] tolower(substr($5, 12)) }
        place == "" && words[1] == "listen" { add_listen($3, words[2], substr($5, 7) " "); has_listen[$3] }
        words[1] == "proxy_pass" { targets[$3] = targets[$3] " " words[2] }
        words[1] == "rewrite" || words[1] == "return" && words[2] ~ /^(30|http)/ { redirects[$3] }

        # Only a plain prefix says which URL a file has.
        place != "" && place !~ /^location (\^~ )?\/[A-Za-z0-9._\/-]* > $/ { next }
        { prefix = place == "" ? "/" : place; sub(/^location (\^~ )?/, "", prefix); sub(/ > $/, "", prefix) }
        words[1] ~ /^(return|internal|deny|auth_request|.*_pass)$/ { is_closed[$3, prefix] }
        (words[1] == "root" || words[1] == "alias") && count == 2 && words[2] ~ /^\/[^$]*$/ && prefix !~ /\/[.]/ {
            if (!(($3, prefix) in folders)) prefixes[$3] = prefixes[$3] " " prefix
            folders[$3, prefix] = words[1] == "alias" ? words[2] : words[2] prefix
        }

        END {
            for (at = split(ENVIRON["statuses"], words, "[ ,]"); at > 1; at -= 2) status[words[at - 1]] = words[at]

            for (server = 1; server <= servers; server++) {
                if (!(server in has_listen)) add_listen(server, "80", " ")
                if (!(server in schemes)) continue

                first = ""
                count = split(server in names ? names[server] : "_", words, " ")
                for (at = 1; at <= count; at++) {
                    name = words[at] == "_" ? "localhost" : words[at]
                    sub(/^[.]/, "", name)
                    if (name !~ /^[a-z0-9][a-z0-9.-]*$/) continue

                    add_site(server, name)
                    if (schemes[server] == "https" && name != "localhost" && name !~ /^[0-9.]+$/)
                        add_probe("certificate", server, name, first == "" ? "fails" : "lacks")
                    if (first == "") first = name
                }
                if (first == "") continue

                if (ENVIRON["asks_pages"] != "") add_probe("page", server, first, "")
                if (first in status) add_probe("status", server, first, status[first])
                if (first in status && status[first] >= 400) continue
                if (!(first in status) && (server in redirects || schemes[server] == "https"))
                    add_probe("redirects", server, first, "")

                count = split(targets[server], words, " ")
                for (number = 1; number <= count; number++) add_upstreams(server, first, words[number])
                count = split(prefixes[server], words, " ")
                for (number = 1; number <= count; number++)
                    if (!((server, words[number]) in is_closed))
                        add_probe("files", server, first, words[number] OFS folders[server, words[number]])
            }
        }'
}
