# shellcheck shell=sh disable=SC2154,SC2030,SC2031,SC2034
# (The files of undo/ share their variables, and common/base.sh sets entry. Subshells keep their own.)
# Saves files, symlinks and folders in the journal, and restores them.
#
# RULE says what suil knows about a file: it is `small`, its size is `unknown`, or it is `private` and must not outlive the session.

# The limits for one file, and for all folders of one operation. `resource/undo.rs` names them in plans.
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
        journal_copy_to "$journal_kept" -a "$@" && return 0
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

# journal_copy_attributes NAME…: saves the attributes in empty files on the disk, which must not get a private content.
# If the session is killed, the next one finds their folder by its file `owner`.
journal_copy_attributes() {
    if [ ! -L "$journal_own/attributes" ]; then
        # An automatic undo opens a second journal in the same session, so the name must be new.
        journal_attributes=$(mktemp -d "/var/lib/suil-attributes-$$-XXXXXX") &&
            echo "$$ $suil_mine" >"$journal_attributes/owner" && ln -s -- "$journal_attributes" "$journal_own/attributes" || return 1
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
    [ -z "${journal_unsynced:-}" ] || sync -- "$journal_unsynced" "${journal_unsynced%/*}/log" 2>/dev/null || :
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

# journal_save_access PATH: saves owner, group and mode of PATH or of what it leads to, or that nothing is there.
journal_save_access() {
    journal_end=$1
    [ ! -L "$1" ] || journal_end=$(end_of_links "$1" 2>/dev/null) || return 0
    if [ -f "$journal_end" ]; then
        journal_record path "$journal_end" access "$(stat -c %u:%g:%a -- "$journal_end")"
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

# journal_restore_path PATH HOW DETAIL: for the fields of a record. Says why if that is not possible.
journal_restore_path() (
    journal_unescape "$1"
    set -- "$journal_text" "$2" "$3"
    case $2 in
    missing) journal_remove_new "$1" ;;
    copy) journal_unescape "$3" && journal_find "$journal_text" && journal_put_back "$journal_file" "$1" ;;
    folder | access) journal_put_access "$1" "$2" "${3%%:*}" "${3#*:}" ;;
    *) fail "$1 was not restored: $3" ;;
    esac || fail "$1 was not restored"
    case $1 in */systemd/*) [ ! -d /run/systemd/system ] || systemctl daemon-reload ;; esac
)

# journal_remove_new PATH: the saved paths in a folder have gone by now. If anything else is in it, the folder stays.
journal_remove_new() {
    [ -e "$1" ] || [ -L "$1" ] || return 0
    go_beside "$1" || return 1
    if [ -d "$entry" ] && [ ! -L "$entry" ]; then rmdir -- "$entry" 2>/dev/null || :; else rm -f -- "$entry" || return 1; fi
    # A power cut must not bring back a file that locks suil out.
    [ -z "${suil_armed:-}" ] || sync -- . 2>/dev/null || :
}

# journal_put_access PATH folder|access UID GID:MODE
journal_put_access() {
    if [ "$2" = folder ] && { [ ! -d "$1" ] || [ -L "$1" ]; }; then
        at_path "$1" rm -f
        make_directory "$1" "$3" "${4%:*}" "${4#*:}"
    elif [ -e "$1" ] && [ "$(stat -c %u:%g:%a -- "$1")" != "$3:$4" ]; then
        set_access "$1" "$3" "${4%:*}" "${4#*:}"
    fi
}

# journal_put_back COPY PATH: with its SELinux label, capabilities, ACL and extended attributes.
journal_put_back() {
    if [ -d "$2" ] && [ ! -L "$2" ]; then at_path "$2" rmdir; fi
    if [ -L "$1" ]; then
        journal_put_link "$1" "$2"
        return
    fi
    journal_access=$(stat -c '%u %g %a' -- "$1")
    if [ -L "$2" ]; then
        at_path "$2" rm -f
    elif [ -f "$2" ] && [ "$(stat -c '%u %g %a' -- "$2")" = "$journal_access" ] && [ "$(sha256sum <"$1")" = "$(sha256sum <"$2")" ]; then
        return 0
    fi
    go_beside "$2" && rm -f -- "$entry.suil-undo" && stage_file "$entry.suil-undo" || exit 1
    journal_staged=${PWD%/}/${entry#./}.suil-undo
    trap 'rm -f -- "$journal_staged"' EXIT
    cat -- "$1" >&9 || exit 1
    journal_like=${journal_own:-/dev/null}/attributes/${1#"${journal_own:-}"/}
    [ -f "$journal_like" ] || journal_like=$1
    # shellcheck disable=SC2086 # three words
    put_file "$journal_staged" "$2" $journal_access "$journal_like"
    # The time of the file shows whether a service has read it.
    go_beside "$2" && { touch -c -h -r "$1" -- "$entry" 2>/dev/null || :; }
    [ -z "${suil_armed:-}" ] || sync -- . 2>/dev/null || :
}

journal_put_link() {
    journal_target=$(readlink -- "$1" && printf .) || return 1
    if [ -L "$2" ] && [ "$(readlink -- "$2" && printf .)" = "$journal_target" ]; then return 0; fi
    [ -L "$2" ] || at_path "$2" rm -f
    put_link "${journal_target%?.}" "$2" && go_beside "$2" || exit 1
    # In the folder of another user, the name could lead to another file by now.
    # shellcheck disable=SC3067 # dash, bash and busybox know -O
    [ -O . ] || return 0
    if journal_line=$(stat -c %C -- "$1" 2>/dev/null); then chcon -h -- "$journal_line" "$entry" 2>/dev/null || :; fi
    chown -h -- "$(stat -c %u:%g -- "$1")" "$entry"
}
