# shellcheck shell=sh disable=SC2154,SC2030,SC2031,SC2034
# (The files of undo/ share their variables. Subshells keep their own.)
# Rolls operations of this session back from the journal: after a failed operation, a failed service, or a lost access.

# journal_roll_back ID…: first stops the units that did not run before, then restores files and states, and then starts units and runs
# scripts, each time the last one first. It goes on after a failure. Prints `stopped UNIT`, `restored` once all files are back, and
# `told UNIT` if that has read its files again.
journal_roll_back() (
    set +eu
    journal_step='' journal_is_strict='' journal_source='' journal_unsynced='' journal_status=0 units_may_wait=''
    journal_records=$(journal_select "$journal_own" "$@" | tac)
    for journal_phase in stop restore start; do
        journal_sequence=$journal_records
        case $journal_phase:$journal_records in
        # A command that runs again must do so before the operations that read its result.
        start:*"${fact_tab}again$fact_tab"[0-9]*) journal_sequence=$(printf '%s\n' "$journal_records" | tac) ;;
        esac
        while IFS=$fact_tab read -r journal_id journal_type journal_a journal_b journal_c <&5; do
            journal_roll_back_record "$journal_a" "$journal_b" "$journal_c" 5<&- || journal_status=1
        done 5<<END
$journal_sequence
END
        [ "$journal_phase:$journal_status" != restore:0 ] || echo restored
    done
    [ "$journal_is_own_failure" != enabled ] || exit "$journal_status"
    [ -n "$journal_is_own_failure" ] || journal_restore_list "$journal_records"
    [ "$journal_status" != 0 ] || for journal_step; do journal_record undone; done
    exit "$journal_status"
)

# journal_take_back ID…: the same for suil, which gets these lines as answers. Sets journal_words to them.
journal_take_back() {
    local journal_result=0 journal_answer journal_unit
    journal_words=$(journal_roll_back "$@") || journal_result=$?
    while read -r journal_answer journal_unit; do
        case $journal_answer in restored | stopped | told) suil_answer "$journal_answer" "unit=$journal_unit" ;; esac
    done <<END
$journal_words
END
    return "$journal_result"
}

# journal_select FOLDER ID…: prints the records of these operations. Of a state, only the earliest record is needed.
journal_select() (
    [ -f "$1/log" ] || exit 0
    journal_file=$1/log
    shift
    for journal_id; do index_add_new chosen "$journal_id" || :; done

    while IFS= read -r journal_line; do
        index_get chosen "${journal_line%%"$fact_tab"*}" || continue
        journal_key=${journal_line#*"$fact_tab"}
        case $journal_key in
        state"$fact_tab"checkout"$fact_tab"*) ;; # see checkout_save_adjusted_files
        state"$fact_tab"*) index_add_new selected "${journal_key%"$fact_tab"*}" || continue ;;
        esac
        printf '%s\n' "$journal_line"
    done <"$journal_file"
)

journal_roll_back_record() {
    case $journal_phase:$journal_type:$1:$2 in
    stop:state:unit:*) journal_unescape "$2" && unit_turn_off "$journal_text" "$3" ;;
    start:state:unit:*) journal_unescape "$2" && unit_turn_on "$journal_text" "$3" "$(journal_find_verb "$2")" ;;
    # The access guard restores the whole network last.
    *:state:unit:* | *:state:firewall:*) ;;
    restore:state:*) journal_unescape "$2" && journal_restore_state "$1" "$journal_text" "$3" ;;
    restore:unsaved:*) refuse "$1 was not restored: $2" ;;
    restore:attributes:*) journal_restore_attributes "$1" "$2" ;;
    restore:mount:*) journal_unescape "$1" && mount_put_back "$journal_text" "$2" ;;
    restore:path:*) journal_restore_path "$@" ;;
    # The script of an operation that has failed is not run, so the operation is not undone completely.
    restore:script:*:early | start:script:*:late) [ -z "$journal_is_own_failure" ] && journal_run_script "$1" >&2 ;;
    esac
}

# journal_find_verb UNIT: prints how the unit has read the files that are restored now; nothing if it has not.
journal_find_verb() {
    for journal_word in restart reload; do
        case $journal_records in *"${fact_tab}told$fact_tab$1$fact_tab$journal_word"*) printf '%s\n' "$journal_word" && return ;; esac
    done
}

# journal_restore_list RECORDS: gives the list of managed resources its earlier entries.
journal_restore_list() {
    # An entry that is `made` becomes `found` only after it has gone.
    journal_lines=$(printf '%s\n' "$1" | sed -n "s/^[0-9]*${fact_tab}list$fact_tab\(.*\)$fact_tab\(.*\)/\1${fact_tab}gone$fact_tab\\$lib_newline\1$fact_tab\2$fact_tab/p")
    [ -n "$journal_lines" ] || return 0
    managed_before "$journal_node" "$journal_lines"
    managed_after
}

# journal_hold all|enabled: if the step ends before journal_release, restores what the operation has saved. With `enabled`, a unit gets
# back only its state for the next boot: the rollback of its service does the rest.
journal_hold() {
    journal_held=$1
    trap journal_restore_held EXIT
    trap 'exit 1' HUP INT TERM
}

journal_release() {
    trap - EXIT HUP INT TERM
}

journal_restore_held() {
    journal_exit=$?
    set +e
    # The message of the operation must stay the last one.
    (journal_is_own_failure=$journal_held && journal_roll_back "$journal_step") 2>&1 >/dev/null | grep 'was not restored' >&2
    exit "$journal_exit"
}
