# shellcheck shell=sh disable=SC2154
# Prints the sites of others that answer for unknown names only because they come first, and that a new site would come before.
# `pairs` has the sites of the data as PATH,PORT, and `gone` the files that it removes.
new=''
for pair in $pairs; do
    grep -qs "listen ${pair##*,}[ ;]" "${pair%,*}" || new="$new $pair"
done
[ -n "$new" ] && command -v nginx >/dev/null || exit 0
nginx -T 2>/dev/null | LC_ALL=C awk -v new="$new" -v own=" $pairs " -v gone=" $gone " -v folder="$folder/" '
    /^# configuration file .*:$/ { file = substr($0, 22, length($0) - 22); line = 0; next }
    ++line == 1 && ($0 == "# Written by suil." || index(own, " " file ",")) { is_own[file] = 1 }
    index(gone, " " file " ") || !index(file, folder) && file !~ /\/sites-enabled\// { next }
    {
        sub(/#.*/, "")
        for (count = split($0, statements, /[;{}]/); count > 0; count--) {
            if (split(statements[count], words, " ") < 2 || words[1] != "listen" || words[2] !~ /^((\*|0\.0\.0\.0|\[::\]):)?[0-9]+$/) continue
            port = words[2]
            sub(/.*:/, "", port)
            if (statements[count] ~ /[ \t]default/) has_default[port] = 1
            if (!(port in first)) { first[port] = file; at[port] = line }
        }
    }
    END {
        for (count = split(new, pairs, " "); count > 0; count--) {
            split(pairs[count], pair, ",")
            port = pair[2]
            if (!(port in first) || port in has_default || first[port] in is_own) continue
            if (!index(first[port], folder) || pair[1] < first[port])
                print pair[1] " would answer for all unknown names on port " port ", in place of " first[port] ":" at[port]
        }
    }'
