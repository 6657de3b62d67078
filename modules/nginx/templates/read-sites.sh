# shellcheck shell=sh disable=SC2154
# Prints the file that answers for each name in `values`. Of two sites with one name, nginx takes the first.
has_others=''
for file in "$folder"/*.conf; do
    case $values in *"	$file	"*) ;; *) has_others=yes ;; esac
done
if [ -z "$has_others" ]; then
    printf '%s\n' "$values"
    exit
fi
whole=$(nginx -T 2>&1) || { printf '%s\n' "$whole" | tail -n 3 >&2 && exit 1; }
printf '%s\n' "$whole" '# end' "$values" | awk -v OFS='\t' '
    $0 == "# end" { is_asked = 1; next }
    is_asked { print $1, ($1 in twice) && ($1 in first) ? first[$1] : $2, "the same name in that file"; next }
    /\[warn\].*conflicting server name "/ { split($0, parts, "\""); twice[parts[2]] = 1 }
    /^# configuration file .*:$/ { file = substr($0, 22, length($0) - 22) }
    {
        sub(/#.*/, "")
        gsub(/[;{}]/, " ; ")
        for (at = 1; at <= NF; at++) {
            if ($at == ";" || $at == "server_name") is_name = $at != ";"
            else if (is_name && !(tolower($at) in first)) first[tolower($at)] = file
        }
    }'
