# shellcheck shell=sh disable=SC2154
# Prints the entries in the file `own` that the server ignores: its reload only logs them. Of two entries for one folder
# and client, the first one counts.
[ -f "$own" ] || exit 0
sed -n 's/^"\([^"]*\)".*/\1/p' "$own" | while IFS= read -r folder; do
    [ -e "$folder" ] || printf '%s\n' "\`$folder\` does not exist"
done
set --
for file in /etc/exports /etc/exports.d/*.exports; do
    [ ! -f "$file" ] || set -- "$@" "$file"
done
awk -v own="$own" '
    { sub(/#.*/, ""); start = FNR }
    { while (sub(/\\$/, " ") && (getline more) > 0) $0 = $0 more }
    match($0, /^[ \t]*("[^"]*"|[^ \t]+)/) {
        folder = substr($0, 1, RLENGTH); $0 = substr($0, RLENGTH + 1)
        gsub(/^[ \t]*"?|\/*"?$/, "", folder); gsub(/\\040/, " ", folder)
        for (at = 1; at <= NF; at++) {
            client = options = $at; sub(/\(.*/, "", client)
            sub(/\/255\.255\.255\.0$/, "/24", client); sub(/^[^(]*/, "", options)
            if (FILENAME != own) {
                if (!((folder, client) in place)) {
                    place[folder, client] = FILENAME ":" start; first[folder, client] = options
                }
            }
            else if ((folder, client) in place && first[folder, client] != options)
                print "`" folder "` has the options " first[folder, client] " for " client \
                    ", because of " place[folder, client]
        }
    }' "$@"
