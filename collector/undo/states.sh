# shellcheck shell=sh disable=SC2154,SC2030,SC2031,SC2034
# (The files of undo/ share their variables. Subshells keep their own.)
# Saves and restores everything that is not a path. Each type of state has a row in `TYPES` of `plan/undo/restore_states.rs`, and
# two functions in `states.sh` of its subject:
#
#   state_read_TYPE KEY      prints lines `NAME<tab>VALUE`, and nothing if the thing does not exist. It fails if that is not known.
#                            A value is a secret if its name begins with `!`. The line `stays<tab>WHY` forbids to remove the thing.
#                            A line whose name begins with `?` only informs.
#   state_restore_TYPE KEY   gives the thing the lines of state_wanted. state_changes has the lines that differ, with an empty value
#                            for a line that must go.
#
# Only the lines that a run has changed are restored, so a later change of another line is no conflict.

# journal_save_state TYPE KEY
journal_save_state() {
    if journal_state=$("state_read_$1" "$2" 2>/dev/null); then
        journal_choose_name
        journal_store "$journal_name" "$journal_state"
        journal_record state "$1" "$2" "$journal_name"
    else
        journal_record unsaved "$2" 'its earlier state could not be read'
    fi
}

# state_line NAME VALUE: prints a line of a state, unless the value is empty.
state_line() {
    [ -z "$2" ] || printf '%s\t%s\n' "$1" "$2"
}

# state_get NAME [LINES]: sets state_value to the value in LINES, or in state_wanted. Fails if there is no such line.
state_get() {
    state_value=$lib_newline${2-$state_wanted}
    case $state_value in *"$lib_newline$1$fact_tab"*) ;; *) state_value='' && return 1 ;; esac

    # A group has a line for each member, and `${state_value#*NAME}` would take dash the square of their number.
    local IFS="$lib_newline" state_flags="$-" state_candidate
    set -f
    for state_candidate in $state_value; do
        case $state_candidate in "$1$fact_tab"*) state_value=${state_candidate#*"$fact_tab"} && break ;; esac
    done
    case $state_flags in *f*) ;; *) set +f ;; esac
}

# state_has_changed NAME…: true if one of these lines differs.
state_has_changed() {
    for state_name; do
        ! state_get "$state_name" "$state_changes" || return 0
    done
    return 1
}

# state_for_each LINES FUNCTION [ARG…]: calls it with the name and the value of each line, after the other arguments.
state_for_each() {
    state_lines=$1
    shift
    while IFS= read -r state_item <&4; do
        [ -z "$state_item" ] || "$@" "${state_item%%"$fact_tab"*}" "${state_item#*"$fact_tab"}" 4<&- || return 1
    done 4<<END
$state_lines
END
}

# state_compare TYPE KEY FILE [NAMES]: sets state_now, state_wanted and state_changes for the lines of NAMES, or for all.
state_compare() {
    state_now=$("state_read_$1" "$2") && journal_find "$3" && state_before=$(cat -- "$journal_file") || return 1
    state_wanted='' state_changes='' state_names=${4:-}

    # A group has a line for each member. A table cannot be emptied, so each comparison has its own.
    state_table=$((${state_table:-0} + 1))
    index_add_lines "names$state_table" "$fact_tab" "$state_names"
    index_add_lines "before$state_table" "$fact_tab" "$state_before"
    index_add_lines "now$state_table" "$fact_tab" "$state_now"
    state_for_each "$state_before" state_add_earlier && state_for_each "$state_now" state_add_present
}

state_is_chosen() {
    case $1 in stays | '?'*) return 1 ;; esac
    [ -z "$state_names" ] || state_has_line names "$1" "$lib_newline"
}

# state_has_line names|before|now NAME TEXT: true if a line of this table of state_compare begins with NAME and TEXT.
state_has_line() {
    index_find "$1$state_table" "$2"
    case $lib_newline$index_lines in *"$lib_newline$2$3"*) ;; *) return 1 ;; esac
}

state_add_earlier() {
    state_is_chosen "$1" || return 0
    state_wanted=$state_wanted$1$fact_tab$2$lib_newline
    state_has_line now "$1" "$fact_tab$2$lib_newline" || state_changes=$state_changes$1$fact_tab$2$lib_newline
}

state_add_present() {
    if ! state_is_chosen "$1"; then
        state_wanted=$state_wanted$1$fact_tab$2$lib_newline
    else
        state_has_line before "$1" "$fact_tab" || state_changes=$state_changes$1$fact_tab$lib_newline
    fi
}

# journal_restore_state TYPE KEY FILE [NAMES]: restores the lines, and reads them again.
journal_restore_state() (
    state_compare "$@" || fail "the state of $2 cannot be read"
    [ -n "$state_changes" ] || exit 0
    if [ -z "$state_before" ] && state_get stays "$state_now"; then exit 0; fi
    ("state_restore_$1" "$2") || exit 1
    # The tools of a firewall print restored rules in other words.
    [ "$1" != firewall ] || exit 0
    { state_compare "$@" && [ -z "$state_changes" ]; } || fail "$2 was not restored: \`${state_changes%%"$fact_tab"*}\` still differs"
)

# journal_run_script FILE: runs a script of the journal, with the notes of its operation.
journal_run_script() (
    journal_find "${1%%-*}-notes" || :
    undo_folder=$journal_file
    journal_find "$1" || fail 'the script is missing from the journal'
    # shellcheck disable=SC1090
    . "$journal_file"
)
