# shellcheck shell=sh disable=SC2154
# Prints the options in `files` that are not among `kept`, unless suil has written the first file.
! grep -qs '^# Written by suil' "${files%% *}" || exit 0
for file in $files; do
    if [ ! -f "$file" ] || grep -q '^# Written by suil' "$file"; then continue; fi
    sed 's/^[[:blank:]]*[#;].*//' "$file" | grep -noE -- '--(no-)?(web|collector|path|log|runtime)\.[A-Za-z0-9._-]+' |
        while IFS=: read -r line name; do
            case " $kept " in *" $name "*) ;; *) printf '%s\n' "$file:$line: $name would be dropped" ;; esac
        done
done
