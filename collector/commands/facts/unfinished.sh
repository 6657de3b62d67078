# shellcheck shell=sh disable=SC2154
# (common/managed-list.sh sets managed_file.)
# The notes about commands that were started and have not finished. A note is empty until its command has failed.

# is_unfinished_command KEY: sets command_note to the path of the note; empty if this user cannot store one.
is_unfinished_command() {
    managed_place
    command_note=${managed_file:+${managed_file%/*}/unfinished-$1}
    [ -e "$command_note" ]
}

# facts_unfinished ID KEY PATH MINUTES…: whether the command that creates PATH has a note, and whether PATH has changed since it ended.
# If the node lost power, the command may have run for MINUTES after the note was written.
facts_unfinished() {
    while [ $# -ge 4 ]; do
        if ! is_unfinished_command "$2"; then
            fact "$1" state=finished
        else
            if [ -s "$command_note" ]; then
                facts_found=$(find "$3" -newer "$command_note" 2>/dev/null | head -n 1)
            else
                facts_value=$((($(date +%s) - $(stat -c %Y -- "$command_note")) / 60 - $4))
                facts_found=$([ "$facts_value" -le 0 ] || find "$3" -mmin "-$facts_value" 2>/dev/null | head -n 1)
            fi
            fact "$1" state=unfinished "note=$command_note" "changed=${facts_found:+yes}"
        fi
        shift 4
    done
}
