# shellcheck shell=sh disable=SC2154
# Prints the sites made by hand that answer for unknown names only because they come first, and that a new site would
# come before. `pairs` has the sites of the data as PATH,PORT, and `gone` the files that it removes.
has_listen() { # PORT
    while IFS= read -r line || [ -n "$line" ]; do
        case $line in *"listen $1 "* | *"listen $1;"*) return 0 ;; esac
    done
    return 1
}

new=''
for pair in $pairs; do
    has_listen "${pair##*,}" 2>/dev/null <"${pair%,*}" || new="$new $pair"
done
[ -n "$new" ] || exit 0
list_sites | LC_ALL=C awk -F '\t' -v new="$new" -v own=" $pairs " -v gone=" $gone " -v folder="$folder/" '
    $3 != "*" || index(gone, " " $5 " ") || !index($5, folder) && $5 !~ /\/sites-enabled\// { next }
    $4 ~ / default/ { has_default[$2] = 1 }
    !($2 in first) { first[$2] = $5; line[$2] = $6 }
    END {
        for (at = split(new, pairs, " "); at > 0; at--) {
            split(pairs[at], pair, ",")
            file = first[port = pair[2]]
            if (file == "" || port in has_default || index(own, " " file ",")) continue
            getline head <file
            close(file)
            if (head != "# Written by suil." && (!index(file, folder) || pair[1] < file))
                print pair[1] " would answer for all unknown names on port " port ", in place of " file ":" line[port]
        }
    }'
