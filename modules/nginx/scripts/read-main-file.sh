# shellcheck shell=sh disable=SC2154,SC2086
# Looks at the file `main` before suil replaces it. `includes` has the patterns of the files that the new one reads.
read -r first 2>/dev/null <"$main" && [ "$first" != '# Written by suil.' ] || exit 0

# Prints the servers and limits that would be dropped. `kept` has the words of the new file, and the names and ports of
# the sites.
list_dropped_servers() {
    { list_directives $includes; echo .; list_directives "$main"; } | KEPT=" $kept " awk -F '\t' -v main="$main" '
        BEGIN { kept = ENVIRON["KEPT"] }
        function report(kind, word, port) {
            port = word
            sub(/.*:/, "", port)
            if (!index(kept, " " word " ") && !index(kept, " " port " "))
                print main ":" $2 ": the " kind " " word " would be dropped"
        }
        $0 == "." { is_old = 1; next }
        !is_old { is_read[$1] = 1; next }
        {
            count = split($5, words, " ")
            is_limit = words[1] ~ /^(allow|deny|satisfy|set_real_ip_from)$|^(auth_|limit_req|limit_conn)/
            is_limit += words[1] ~ /^(real_ip|ssl_verify|ssl_client)_/
            is_limit += words[1] == "client_max_body_size" && words[2] !~ /^1[mM]?$/
        }
        $1 != main && (is_limit || words[1] ~ /^(listen|server_name)$/) && !is_read[$1]++ {
            print main ":" line ": nginx would no longer read " $1
        }
        $1 != main { next }
        { line = $2 }
        $4 $5 ~ /^(stream|mail)$/ { report("block", $5) }
        words[1] == "listen" { report("port", words[2]) }
        words[1] == "server_name" { for (at = 2; at <= count; at++) report("server_name", words[at]) }
        is_limit && $4 ~ /^[a-z]+ > $/ { report("limit", words[1]) }'
}

# Prints each of `names` that an included file sets, too. nginx refuses that. The run removes or replaces the files in
# `own`.
list_second_settings() {
    list_directives $includes | awk -F '\t' -v names=" $names " -v own=" $own " '
        { sub(/ .*/, "", $5) }
        $4 == "" && index(names, " " $5 " ") && !index(own, " " $1 " ") { print $1 ":" $2 ": suil also sets `" $5 "`" }'
}
