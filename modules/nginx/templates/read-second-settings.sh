# shellcheck shell=sh disable=SC2154
# Prints each of `names` that a file of `includes` sets in the block `http`. nginx refuses to have them twice. The run removes
# or replaces the files in `own`.
for file in $includes; do
    case " $own " in *" $file "*) continue ;; esac
    [ ! -f "$file" ] || list_directives "$file" | while read -r line depth directive _; do
        case "$depth $names " in "0"*" $directive "*) echo "$file:$line: suil also sets \`$directive\`" ;; esac
    done
done
