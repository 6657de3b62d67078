# shellcheck shell=sh disable=SC2154
# (undo/facts/journal.sh sets journal_top.)
# Reads what the node remembers of runs whose checks have not passed. undo/unproven.sh writes it.

# unproven_place KEY: sets unproven_file to the file for the node with this key; empty if this user cannot store one.
unproven_place() {
    journal_place
    unproven_file=${journal_top:+${journal_top%/*}/unproven-$1}
}

# facts_unproven ID KEY
facts_unproven() {
    while [ $# -ge 2 ]; do
        unproven_place "$2"
        fact_open "$1"
        printf 'runs='
        if [ ! -f "$unproven_file" ] || { tr -d '\000' <"$unproven_file" && echo; } 2>/dev/null; then
            printf '\0'
        else
            fact_field '' "error=cannot read $unproven_file"
        fi
        fact_close
        shift 2
    done
}
