# shellcheck shell=sh disable=SC2154
# Prints the rules in the file `path` that the text `rules` does not have.
[ -f "$path" ] || exit 0
printf %s "$rules" | awk '
    { sub(/#.*/, ""); rule = $1 " " $2 " " $3 " " $4 ($1 == "local" || $5 ~ /=/ ? "" : " " $5) }
    NR == FNR { is_kept[rule] = 1; next }
    NF > 3 && !(rule in is_kept) && !($1 == "local" && $4 == "peer" && NF == 4) { print "the rule `" rule "`" }' - "$path"
