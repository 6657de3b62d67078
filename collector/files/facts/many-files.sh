# shellcheck shell=sh disable=SC2154,SC2086
# (common/facts.sh sets the shared variables. Lists have one word a line, and are split on purpose.)
# The facts of the files of a large folder, as the tools print them. The shell needs four times as long for a path as stat
# and sha256sum do.

# facts_many_files ID FOLDER NAMES DIGEST…: `sums` and `stats` have a line for each regular file among the NAMES. If the lines
# of `sums` have this DIGEST, all files are as wanted, and `sums` is `same` instead.
facts_many_files() (
    IFS=$fact_newline
    set -f
    while [ $# -ge 4 ]; do
        fact_open "$1"
        if CDPATH='' cd -P -- "$2" 2>/dev/null; then
            fact_names=$(for fact_name in $3; do [ ! -f "$fact_name" ] || printf '%s\n' "$fact_name"; done)
            # Both tools run at the same time.
            [ -z "$fact_names" ] || stat -c "$fact_stat:%n" -- $fact_names 2>/dev/null | {
                fact_sums=$(sha256sum -- $fact_names 2>/dev/null)
                fact_sum=$(printf '%s\n' "$fact_sums" | sha256sum)
                [ "${fact_sum%% *}" != "$4" ] || fact_sums=same
                printf 'sums=%s\0stats=' "$fact_sums"
                cat
                printf '\0'
            }
        fi
        fact_close
        shift 4
    done
)
