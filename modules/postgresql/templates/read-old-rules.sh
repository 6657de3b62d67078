# shellcheck shell=sh disable=SC2154
# Prints the rules in the file `path` that no rule of the text `rules` covers.
[ -f "$path" ] || exit 0
printf %s "$rules" | awk '
    # True if the list `wide` has every name of the list `narrow`. `all` does not cover replication.
    function has_names(wide, narrow,    names, n) {
        for (n = split(narrow, names, ","); n > 0; n--)
            if (!index("," wide ",", "," names[n] ",") && (wide != "all" || names[n] == "replication")) return 0
        return 1
    }
    { sub(/#.*/, ""); rest = $4 ($1 == "local" || $5 ~ /=/ ? "" : " " $5) }
    NR == FNR { way[NR] = $1 " " rest; databases[NR] = $2; users[NR] = $3; next }
    NF > 3 && !($1 == "local" && $4 == "peer" && NF == 4) {
        for (n in way) if (way[n] == $1 " " rest && has_names(databases[n], $2) && has_names(users[n], $3)) next
        print "the rule `" $1 " " $2 " " $3 " " rest "`"
    }' - "$path"
