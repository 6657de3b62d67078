# shellcheck shell=sh disable=SC2154
# (common/managed-list.sh sets managed_file.)
# The hold of `suil hold`. The text is JSON, and resource/shared/node_memory/node_hold.rs describes it.

# hold_place: sets hold_file; empty if this user cannot store one.
hold_place() {
    managed_place
    hold_file=${managed_file:+${managed_file%/*}/hold}
}

# facts_hold ID -
facts_hold() {
    while [ $# -ge 2 ]; do
        hold_place
        fact_open "$1"
        printf 'hold='
        if [ ! -f "$hold_file" ] || { tr -d '\000' <"$hold_file" && echo; } 2>/dev/null; then
            printf '\0'
        else
            fact_field '' "error=cannot read $hold_file"
        fi
        fact_close
        shift 2
    done
}

# hold_store TEXT: an empty text lifts the hold.
hold_store() {
    hold_place
    [ -n "$hold_file" ] || fail 'this user has no folder for the state of suil'
    if [ -z "$1" ]; then
        rm -f -- "$hold_file"
        return
    fi

    make_state_folder "${hold_file%/*}" && write_private_file "$hold_file.new" "$1" || return 1
    sync_files "$hold_file.new" 2>/dev/null || :
    mv -f -- "$hold_file.new" "$hold_file"
}
