# shellcheck shell=sh disable=SC2154
# Prints the value of each setting in `values`. PHP reads the files in the order of their names, and takes the last value.
set --
for file in "${own%/*}"/*.ini; do
    [ $# = 0 ] || [ -f "$file" ] || continue
    if [ "$file" = "$own" ]; then set -- /dev/null; elif [ $# -gt 0 ]; then set -- "$@" "$file"; fi
done
printf '%s\n' "$values" | awk -F '\t' -v OFS='\t' '
    is_asked { print ($1 in last) ? $1 OFS last[$1] OFS place[$1] : $0; next }
    /^[ \t]*\[(PATH|HOST)=/ { limited[FILENAME] = 1 }
    !(FILENAME in limited) && /^[ \t]*[a-z][A-Za-z0-9_.]*[ \t]*=/ {
        name = value = $0
        gsub(/^[ \t]*|[ \t]*=.*/, "", name)
        gsub(/^[^=]*=[ \t]*"?|"?[ \t\r]*(;[^"]*)?$/, "", value)
        last[name] = value
        place[name] = FILENAME ":" FNR
    }' "$@" is_asked=1 -
