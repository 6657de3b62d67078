# shellcheck shell=sh disable=SC2154
# (common/managed-list.sh sets managed_file.)
# Lists the runs in the journal of the node. undo/journal.sh describes its format.

# journal_place: sets journal_top to the folder of the journal; empty if this user cannot store one.
journal_place() {
    managed_place
    journal_top=${managed_file:+${managed_file%/*}/undo}
}

# journal_list_runs NODE: prints the number, `sealed` or `open`, and the first line of each run of NODE, the oldest first.
journal_list_runs() {
    journal_place
    for journal_run in "${journal_top:-/dev/null}"/[0-9]*; do
        { IFS= read -r journal_line; } 2>/dev/null <"$journal_run/log" || continue
        case ${journal_line#*"$fact_tab"} in "$1$fact_tab"*) ;; *) continue ;; esac
        if [ -e "$journal_run/sealed" ]; then journal_word=sealed; else journal_word=open; fi
        printf '%s\t%s\t%s\n' "${journal_run##*/}" "$journal_word" "$journal_line"
    done
}

# facts_journal ID NODE: the runs of the machine that the data calls NODE.
facts_journal() {
    while [ $# -ge 2 ]; do
        fact_open "$1"
        printf 'runs='
        journal_list_runs "$2"
        printf '\0'
        fact_close
        shift 2
    done
}
