# shellcheck shell=sh disable=SC2154,SC2030,SC2031,SC2034
# (The files of undo/ share their variables, and common/base.sh sets entry. Subshells keep their own.)
# Saves files, symlinks and folders in the journal.
#
# RULE says what suil knows about a file: it is `small`, its size is `unknown`, or it is `private` and must not outlive the session.

# The limits for one file, and for all folders of one operation. `resource/shared/changes/undo.rs` names them in plans.
journal_most_kib=10240 journal_most_paths=2000

# keep_for_undo PATH|UNIT…: saves files and the state of units that the operation is about to change. The manual offers this function to commands.
keep_for_undo() (
    [ -n "${journal_step:-}" ] || exit 0
    for journal_given; do
        case $journal_given in
        /*) journal_save_file "$journal_given" unknown ;;
        *.service | *.socket | *.timer | *.path | *.swap | *.mount) journal_save_unit "$journal_given" ;;
        *) fail "keep_for_undo needs an absolute path or a unit such as nginx.service, not $journal_given" ;;
        esac
    done
    journal_sync
)

# journal_save_file PATH RULE: saves PATH, and the file behind it if it is a symlink.
journal_save_file() {
    journal_save_entry "$1" "$2"
    if [ -L "$1" ] && journal_end=$(end_of_links "$1" 2>/dev/null) && { [ -f "$journal_end" ] || [ ! -e "$journal_end" ]; }; then
        journal_save_entry "$journal_end" "$2"
    fi
}

# journal_save_entry PATH RULE: saves a file, a symlink, a folder without its content, or that nothing is there.
journal_save_entry() {
    journal_lines=''
    if [ ! -e "$1" ] && [ ! -L "$1" ]; then
        journal_add_missing "$1"
    elif ! go_beside "$1" 2>/dev/null || { [ ! -L "$entry" ] && [ ! -f "$entry" ] && [ ! -d "$entry" ]; }; then
        journal_add_lost "$1" 'it is a special file, or behind the symlink of a user'
    elif [ -d "$entry" ] && [ ! -L "$entry" ]; then
        journal_add path "${PWD%/}/${entry#./}" folder "$(stat -c %u:%g:%a -- "$entry")"
        journal_add_attributes
    else
        journal_add_copy "${PWD%/}/${entry#./}" "$2"
    fi
    cd /
    journal_write "$journal_lines"
}

# journal_add_missing PATH: also for the missing folders above it, which the operation may make.
journal_add_missing() {
    journal_above=${1%/*}
    while [ ! -e "$journal_above/" ] && [ ! -L "$journal_above" ] && [ ! -f "$journal_above" ]; do journal_above=${journal_above%/*}; done
    journal_rest=${1#"$journal_above"/}/
    ! cd -P -- "$journal_above/" 2>/dev/null || journal_above=${PWD%/}
    while [ -n "$journal_rest" ]; do
        journal_above=$journal_above/${journal_rest%%/*} journal_rest=${journal_rest#*/}
        journal_add path "$journal_above" missing -
    done
}

# journal_add_lost PATH WHY
journal_add_lost() {
    [ -z "${journal_is_strict:-}" ] || fail "$1 was not changed, because its state cannot be saved: $2"
    journal_add path "$1" lost "$2"
}

# journal_add_copy PATH RULE: for the file or symlink named by entry.
journal_add_copy() {
    if [ "$2" != small ] && [ ! -L "$entry" ] && [ "$(stat -c %s -- "$entry")" -gt "$((journal_most_kib * 1024))" ]; then
        [ -n "${journal_is_strict:-}" ] || { journal_add_lost "$1" 'it was larger than 10 MiB' && return; }
        set -- "$1" private
    fi
    if ! journal_copy "$2" "$entry"; then
        journal_add_lost "$1" 'it could not be copied'
        return
    fi
    journal_add path "$1" copy "$journal_name"
    # The cp of BusyBox leaves out the attributes.
    if [ -n "$journal_has_plain_cp" ] && [ ! -L "$journal_file" ]; then
        (open_entry && exec 9<"$journal_file" && keep_copied='' && keep_attributes "$entry_at" && keep_capabilities "$entry_at") 2>/dev/null || :
    fi
    if [ ! -L "$journal_file" ]; then
        journal_sync
        journal_unsynced=$journal_file
    fi
}

# journal_copy RULE NAME…: copies a path with everything in it, or several into a new folder. Sets journal_name and journal_file.
journal_copy() {
    journal_choose_name
    journal_rule=$1
    shift
    if [ "$journal_rule" != private ] && journal_is_kept; then
        journal_add_unsaved_parts "$@"
        [ -n "$journal_has_plain_cp" ] || ! journal_copy_to "$journal_kept" --preserve=xattr "$@" || return 0
        if journal_copy_to "$journal_kept" -a "$@"; then
            [ -n "$journal_has_plain_cp" ] || journal_add differs "${PWD%/}/${1#./}" 'the journal could not store its extended attributes'
            return 0
        fi
        # A file that cannot be read is no reason to give up the others.
        journal_has_room "$journal_most_kib" || journal_give_up
    fi

    # Before Linux 6.6, a tmpfs takes only some extended attributes. `cp -a` alone would drop the others silently.
    if [ -z "$journal_has_plain_cp" ]; then
        journal_copy_to "$journal_own" --preserve=xattr "$@" && return 0
        journal_copy_attributes "$@" 2>/dev/null || :
    fi
    journal_copy_to "$journal_own" -a "$@"
}

# journal_add_unsaved_parts NAME…: names the first hard links, pipes and devices at or below these paths.
journal_add_unsaved_parts() {
    journal_found=$(find "$@" -xdev \( -type f -links +1 -o -type p -o -type b -o -type c \) 2>/dev/null) || :
    [ -n "$journal_found" ] || return 0

    while IFS= read -r journal_path; do
        journal_why='a special file is not restored'
        [ ! -f "$journal_path" ] || journal_why='it returns as a separate file, and not as a hard link'
        journal_add differs "${PWD%/}/${journal_path#./}" "$journal_why"
    done <<END
$(printf '%s\n' "$journal_found" | head -n 20)
END
}

# journal_copy_attributes NAME…: saves the attributes in empty files on the disk, which must not get a private content.
# If the session is killed, the next one finds their folder by its file `owner`.
journal_copy_attributes() {
    if [ ! -L "$journal_own/attributes" ]; then
        # An automatic undo opens a second journal in the same session, so the name must be new.
        journal_attributes=$(mktemp -d "/var/lib/suil-attributes-$$-XXXXXX") &&
            printf '%s\n' "$$ $suil_mine" >"$journal_attributes/owner" && ln -s -- "$journal_attributes" "$journal_own/attributes" || return 1
    fi
    journal_copy_to "$journal_own/attributes" --attributes-only "$@"
}

# journal_copy_to FOLDER OPTION_OF_CP NAME…
journal_copy_to() {
    journal_file=$1/$journal_name journal_cp_option=$2
    shift 2
    { [ $# = 1 ] || mkdir -- "$journal_file"; } 2>/dev/null && cp -a "$journal_cp_option" -- "$@" "$journal_file" 2>/dev/null && return 0
    rm -rf -- "$journal_file"
    return 1
}

# journal_sync: waits until the last copy and its record are on the disk. put_file and put_files do that together with the new files.
journal_sync() {
    [ -z "${journal_unsynced:-}" ] || sync_files "$journal_unsynced" "${journal_unsynced%/*}/log" 2>/dev/null || :
    journal_unsynced=''
}

# journal_save_files FOLDER NEW CHANGED: saves the small files of several operations, with one cp for all. Both lists have words
# `ID:NAME`. If a file is not as the plan expects, it has no record: then each operation runs by itself.
journal_save_files() {
    go_to "$1" 2>/dev/null || return 0
    journal_escape "${PWD%/}"
    journal_lines='' journal_pairs=$3 journal_step=${3%%:*}
    for journal_pair in $2; do
        [ -e "${journal_pair#*:}" ] || journal_add_pair "missing$fact_tab-"
    done
    set --
    for journal_pair in $journal_pairs; do set -- "$@" "./${journal_pair#*:}"; done
    if [ $# -gt 0 ]; then
        journal_copy small "$@" || exit 1
        journal_unsynced=$journal_file
    fi
    for journal_pair in $journal_pairs; do
        if [ $# = 1 ]; then journal_add_pair "copy$fact_tab$journal_name"; else journal_add_pair "copy$fact_tab$journal_name/${journal_pair#*:}"; fi
    done
    cd /
    journal_write "$journal_lines"
}

journal_add_pair() {
    journal_lines=$journal_lines${journal_pair%%:*}${fact_tab}path$fact_tab$journal_text/${journal_pair#*:}$fact_tab$1$lib_newline
}

# journal_save_entries FOLDER NAME…: as journal_save_entry, with one cp for all small files.
journal_save_entries() {
    journal_folder=${1%/} journal_lines=''
    shift
    if ! go_to "${journal_folder:-/}" 2>/dev/null || [ -n "$journal_has_plain_cp" ] ||
        [ -n "$(find "$@" -prune \( ! -type f -o -size "+${journal_most_kib}k" \) 2>/dev/null || echo missing)" ] || ! journal_copy small "$@"; then
        for journal_entry; do journal_save_entry "$journal_folder/${journal_entry#./}" unknown; done
        return
    fi

    for journal_entry; do journal_add path "${PWD%/}/${journal_entry#./}" copy "$journal_name/${journal_entry#./}"; done
    ! journal_is_kept || sync -f -- "$journal_file" 2>/dev/null || :
    cd /
    journal_write "$journal_lines"
}

# journal_save_access PATH: saves owner, group and mode of PATH or of what it leads to, or that nothing is there.
journal_save_access() {
    journal_end=$1
    [ ! -L "$1" ] || journal_end=$(end_of_links "$1" 2>/dev/null) || return 0
    if [ -f "$journal_end" ]; then
        journal_lines=''
        journal_add path "$journal_end" access "$(stat -c %u:%g:%a -- "$journal_end")"
        journal_add_attributes
        journal_write "$journal_lines"
    else
        journal_save_entry "$journal_end" unknown
    fi
}

# journal_save_keys USER: saves the keys with which USER may log in.
journal_save_keys() {
    home_of "$1" || return 0
    [ -d "$home/.ssh" ] || journal_save_entry "$home/.ssh" unknown
    journal_save_entry "$home/.ssh/authorized_keys" unknown
}
