# shellcheck shell=sh disable=SC2154,SC2030,SC2031,SC2034,SC2015
# (The files of undo/ share their variables, and common/base.sh sets entry. Subshells keep their own. `A && B || C` means C after either failure.)
# Restores the files, symlinks and folders that undo/paths.sh has saved.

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

    # A unit may be linked from anywhere. plan/undo/path_operations.rs has the same list.
    case $1 in
    */systemd/*) [ ! -d /run/systemd/system ] || reload_units ;;
    *.service | *.timer | *.socket | *.path | *.mount) [ ! -w /run/systemd/system ] || reload_units ;;
    esac
)

# journal_restore_attributes PATH LIST: for the fields of a record.
journal_restore_attributes() {
    journal_unescape "$1"
    attributes_restore "$journal_text" "$2" || refuse "$journal_text was not restored: its attributes cannot be set"
}

# journal_remove_new PATH: the saved paths in a folder have gone by now. If anything else is in it, the folder stays.
journal_remove_new() {
    [ -e "$1" ] || [ -L "$1" ] || return 0
    go_beside "$1" || return 1
    if [ -d "$entry" ] && [ ! -L "$entry" ]; then rmdir -- "$entry" 2>/dev/null || :; else rm -f -- "$entry" || return 1; fi
    # A power cut must not bring back a file that locks suil out.
    [ -z "${suil_armed:-}" ] || sync_files . 2>/dev/null || :
}

# journal_put_access PATH folder|access UID GID:MODE: the mode gets a fourth digit, or GNU chmod would keep the setgid bit of a folder.
journal_put_access() {
    if [ "$2" = folder ] && { [ ! -d "$1" ] || [ -L "$1" ]; }; then
        at_path "$1" rm -f
        make_directory "$1" "$3" "${4%:*}" "0${4#*:}"
    elif [ -e "$1" ] && [ "$(stat -c %u:%g:%a -- "$1")" != "$3:$4" ]; then
        set_access "$1" "$3" "${4%:*}" "0${4#*:}"
    fi
}

# journal_put_back COPY PATH: with its SELinux label, capabilities, ACL and extended attributes.
journal_put_back() {
    if [ -d "$2" ] && [ ! -L "$2" ]; then at_path "$2" rmdir; fi
    if [ -L "$1" ]; then
        journal_put_link "$1" "$2"
        return
    fi

    journal_like=${journal_own:-/dev/null}/attributes/${1#"${journal_own:-}"/}
    [ -f "$journal_like" ] || journal_like=$1
    journal_access=$(stat -c '%u %g %a' -- "$1")
    if [ -L "$2" ]; then
        at_path "$2" rm -f
    elif [ -f "$2" ] && [ "$(stat -c '%u %g %a' -- "$2")" = "$journal_access" ] && [ "$(sha256sum <"$1")" = "$(sha256sum <"$2")" ]; then
        ! attributes_read "$journal_like" || attributes_restore "$2" "$attributes_found"
        return
    fi

    go_beside "$2" && rm -f -- "$entry.suil-undo" && stage_file "$entry.suil-undo" || exit 1
    journal_staged=${PWD%/}/${entry#./}.suil-undo
    trap 'rm -f -- "$journal_staged"' EXIT
    cat -- "$1" >&9 || exit 1
    # shellcheck disable=SC2086 # three words
    put_file "$journal_staged" "$2" $journal_access "$journal_like"
    [ -n "$keep_copied" ] || ! attributes_read "$journal_like" || attributes_restore "$2" "$attributes_found" || exit 1

    # The time of the file shows whether a service has read it.
    go_beside "$2" && { touch -c -h -r "$1" -- "$entry" 2>/dev/null || :; }
    [ -z "${suil_armed:-}" ] || sync_files . 2>/dev/null || :
}

# journal_put_link COPY PATH: with its owner and its label.
journal_put_link() {
    if [ -L "$2" ] && [ "$(readlink -- "$2" && stat -c %u:%g -- "$2")" = "$(readlink -- "$1" && stat -c %u:%g -- "$1")" ]; then return 0; fi
    journal_enter_staging "${2%/*}/"
    cp -a -- "$1" "./${2##*/}" && mv -f -- "./${2##*/}" ..
}

# journal_enter_staging FOLDER: changes to a private folder in it, in which the owner of FOLDER cannot exchange a name. Only for a subshell.
journal_enter_staging() {
    go_to "$1" && journal_staged=${PWD%/}/.suil-undo && rm -rf -- ./.suil-undo && mkdir -m 700 ./.suil-undo || exit 1
    trap 'go_beside "$journal_staged" && rm -rf -- ./.suil-undo' EXIT
    note_staged "$journal_staged"
    trap 'exit 1' HUP INT TERM

    go_to "$journal_staged" || exit 1
    # shellcheck disable=SC3067 # dash, bash and busybox know -O
    if [ ! -O . ] || [ "$PWD" != "$journal_staged" ]; then fail "$journal_staged was replaced"; fi
}

# journal_put_copies FOLDER COPY…: restores files and symlinks of one folder together. Each copy has the name of its path.
journal_put_copies() (
    journal_enter_staging "$1"
    shift
    exec 8<.
    cd -- "$journal_source" || exit 1
    if [ -n "$journal_has_plain_cp" ]; then cp -a -- "$@" /proc/self/fd/8/; else cp -a --no-preserve=links -- "$@" /proc/self/fd/8/; fi || exit 1

    cd -P /proc/self/fd/8/ || exit 1
    sync -f . 2>/dev/null || sync
    # shellcheck disable=SC2016 # for the other shell
    find . -mindepth 1 -maxdepth 1 -exec sh -c 'mv -f -- "$@" ..' sh '{}' +
)

# journal_remove_files FOLDER NAME…, journal_remove_folders FOLDER NAME…: as journal_remove_new, for many paths of one folder.
journal_remove_files() (
    [ -d "$1" ] || exit 0
    go_to "$1" && shift && rm -f -- "$@" || fail "some new files in $PWD were not removed"
)

journal_remove_folders() (
    go_to "$1" && shift && rmdir -- "$@" || :
) 2>/dev/null

# journal_restore_lines LINE…: restores the paths in these lines of the log of journal_source, the last one first. It goes on after a failure.
journal_restore_lines() {
    journal_status=0
    journal_records=$(sed -n "$(printf '%sp\n' "$@")" "$journal_source/log" | tac)

    while IFS=$fact_tab read -r _ journal_type journal_a journal_b journal_c; do
        case $journal_type in
        attributes) journal_restore_attributes "$journal_a" "$journal_b" ;;
        *) journal_restore_path "$journal_a" "$journal_b" "$journal_c" ;;
        esac </dev/null || journal_status=1
    done <<END
$journal_records
END
    return "$journal_status"
}
