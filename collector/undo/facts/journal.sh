# shellcheck shell=sh disable=SC2154
# (common/managed-list.sh sets managed_file.)
# Lists the runs in the journal of the node. undo/journal.sh describes its format.

# journal_place: sets journal_top to the folder of the journal; empty if this user cannot store one.
journal_place() {
    managed_place
    journal_top=${managed_file:+${managed_file%/*}/undo}
}

# journal_list_runs: prints the number, `sealed` or `open`, and the first line of each run, the oldest first. Then it prints the names of
# the markers.
journal_list_runs() {
    journal_place
    for journal_run in "${journal_top:-/dev/null}"/[0-9]*; do
        journal_line=''
        if ! { IFS= read -r journal_line; } 2>/dev/null <"$journal_run/log"; then
            set -- "$journal_run"/*
            [ -e "$1" ] || continue
        fi
        if [ -e "$journal_run/sealed" ]; then journal_word=sealed; else journal_word=open; fi
        printf '%s\t%s\t%s\n' "${journal_run##*/}" "$journal_word" "$journal_line"
    done

    for journal_run in "${journal_top:-/dev/null}"/.marker-*; do
        [ ! -e "$journal_run" ] || printf '%s\n' "${journal_run##*/}"
    done
}

# facts_journal ID NODE: the runs of the machine, under all its names.
facts_journal() {
    while [ $# -ge 2 ]; do
        fact_open "$1"
        printf 'runs='
        journal_list_runs
        printf '\0'
        fact_close
        shift 2
    done
}
