# shellcheck shell=sh disable=SC2154
# Prints the lines in `Match` blocks of others that switch on an option of `closed`.
list_files() {
    for file in $1; do
        [ "$file" = "$own" ] || [ ! -r "$file" ] || echo "$file"
        # sshd itself reads up to 16 levels.
        [ "$2" -ge 16 ] || awk 'tolower($1) == "include" { for (at = 2; at <= NF; at++) print ($at ~ /^\// ? "" : "/etc/ssh/") $at }' "$file" 2>/dev/null |
            while read -r pattern; do list_files "$pattern" $(($2 + 1)); done
    done
}
# shellcheck disable=SC2046 # paths without blanks
set -- $(list_files /etc/ssh/sshd_config 0)
[ $# = 0 ] || awk -v closed=" $closed " -v marker="$marker" '
    FNR == 1 { condition = "" }
    /^#/ && index($0, marker) { is_own = !is_own }
    { line = $0; gsub(/[="\r]/, " ") }
    tolower($1) == "match" { condition = tolower($2) == "all" ? "" : line; next }
    condition && !is_own && index(closed, " " tolower($1) " ") && tolower($2) == "yes" { print FILENAME ":" FNR ": `" $1 " yes` for `" condition "`" }' "$@"
