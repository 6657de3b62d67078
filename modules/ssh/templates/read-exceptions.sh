# shellcheck shell=sh disable=SC2154
# Prints the lines in `Match` blocks of others that switch on an option of `closed`.
set --
for file in /etc/ssh/sshd_config /etc/ssh/sshd_config.d/*.conf; do
    [ "$file" = "$own" ] || [ ! -r "$file" ] || set -- "$@" "$file"
done
[ $# = 0 ] || awk -v closed=" $closed " -v marker="$marker" '
    FNR == 1 { condition = "" }
    /^#/ && index($0, marker) { is_own = !is_own }
    { line = $0; gsub(/[="\r]/, " ") }
    tolower($1) == "match" { condition = tolower($2) == "all" ? "" : line; next }
    condition && !is_own && index(closed, " " tolower($1) " ") && tolower($2) == "yes" { print FILENAME ":" FNR ": `" $1 " yes` for `" condition "`" }' "$@"
