# shellcheck shell=sh disable=SC2154,SC2030,SC2031,SC2034
# Keeps the list of managed resources right after a crash, which takes the session's folder with it. A session that changes the node has
# the file `unlisted-SESSION` beside the list, and removes it at its end. The next session adds a file that is left to the list.
#
# The file begins with three lines: the process and start time of the session, its folder, and the name of the node. Each further line is one of:
#   `KIND NAME made|found|gone`   a change of the list
#   `? KIND NAME PATH`            a coming operation creates this resource. With a PATH, it has done so if the path exists
#   `! PATH`                      a temporary file or folder

# managed_open_notes NODE: only for the session's own shell.
managed_open_notes() {
    managed_place
    [ -z "${managed_notes:-}" ] && [ -n "$managed_file" ] && make_state_folder "${managed_file%/*}" || return 0
    managed_notes=${managed_file%/*}/unlisted-$suil_name
    umask 077
    printf '%s %s\n%s\n%s\n' "$$" "$suil_mine" "$suil_folder" "$1" >|"$managed_notes" || { rm -f -- "$managed_notes" && managed_notes=''; }
    umask 022
}

# managed_note LINES
managed_note() {
    [ -z "${managed_notes:-}" ] || printf %s "$1" 2>/dev/null >>"$managed_notes" || :
}

# managed_intend LINES: notes the lines `KIND NAME PATH` whose paths are missing, and waits until they are on the disk.
managed_intend() {
    [ -n "${managed_notes:-}" ] || return 0
    local managed_outer_ifs="$IFS"
    IFS=$lib_newline
    set -f
    for managed_line in $1; do
        managed_exists "${managed_line##*"$fact_tab"}" || printf '?\t%s\n' "$managed_line" || break
    done 2>/dev/null >>"$managed_notes" || :
    IFS=$managed_outer_ifs
    set +f
    sync_files "$managed_notes" 2>/dev/null || :
}

# managed_replay_notes: for the files of all sessions that have ended.
managed_replay_notes() {
    managed_place
    [ -n "$managed_file" ] || return 0
    for managed_old_notes in "${managed_file%/*}"/unlisted-*; do
        [ ! -f "$managed_old_notes" ] || suil_lives "$managed_old_notes" || managed_replay <"$managed_old_notes"
    done
}

managed_replay() (
    if read -r _ && IFS= read -r managed_folder && IFS= read -r managed_node; then
        if suil_lives "$managed_folder/job" || suil_lives "$managed_folder/work"; then exit 0; fi
        managed_new=$(managed_read_notes)
        [ -z "$managed_new" ] || printf '%s\n' "$managed_new" | managed_store || exit 0
    fi
    rm -f -- "$managed_old_notes"
)

# managed_read_notes: prints the changes of the list, and removes the temporary files. A full disk may have joined two lines.
managed_read_notes() {
    while IFS=$fact_tab read -r managed_a managed_b managed_c managed_d managed_rest; do
        case $managed_a:$managed_c:$managed_d:$managed_rest in
        '!:::') case $managed_b in /*) case ${managed_b##*/} in *.suil-*) rm -rf -- "$managed_b" ;; esac ;; esac ;;
        '?:'?*:) [ -n "$managed_d" ] && ! managed_exists "$managed_d" || printf '%s\t%s\tmade\n' "$managed_b" "$managed_c" ;;
        *:made:: | *:found:: | *:gone::) printf '%s\t%s\t%s\n' "$managed_a" "$managed_b" "$managed_c" ;;
        esac
    done
}
