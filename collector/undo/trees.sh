# shellcheck shell=sh disable=SC2154,SC2030,SC2031
# (The files of undo/ share their variables, and common/base.sh sets entry. Subshells keep their own.)
# Saves the content of folders in the journal. Which paths they have is known only while the operation runs.

# journal_save_tree PATH [ORIGIN]: saves PATH with everything in it, as long as the operation stays within the limits. ORIGIN is the path
# from which the operation has moved it.
journal_save_tree() (
    if [ ! -d "$1" ] || [ -L "$1" ]; then
        journal_save_entry "$1" unknown
        exit
    fi
    go_beside "$1" || exit 1
    journal_top_path=${2:-${PWD%/}/${entry#./}} journal_lines=''
    journal_list=$(journal_list_tree "$entry" -depth) && journal_size=$(du -skx -- "$entry") || journal_size=''
    if journal_take_room "${journal_size%%[!0-9]*}" && journal_copy unknown "$entry"; then
        sync -f -- "$journal_file" 2>/dev/null || :
        journal_for_each journal_add_tree_entry
        journal_add_attributes
        journal_write "$journal_lines"
    else
        journal_record path "$journal_top_path" lost 'it had too many, large or special files'
        journal_for_login journal_save_entry
    fi
)

# journal_list_tree FOLDER OPTION…: prints `TYPE UID:GID:MODE ./NAME` for each path in it. Fails if a name has a line break.
journal_list_tree() (
    go_to "$1" && shift || exit 1
    [ -z "$(find . -xdev -path "*$lib_newline*" | head -n 1)" ] && find . -xdev "$@" -exec stat -c '%f %u:%g:%a %n' '{}' +
)

# journal_take_room KIB: true if the paths of journal_list, with this size, fit into what the operation may still save.
journal_take_room() {
    journal_kib=$journal_most_kib journal_paths=$journal_most_paths
    { read -r journal_kib journal_paths; } 2>/dev/null <"$journal_own/$journal_step-room" || :
    [ -n "$1" ] || return 1
    journal_kib=$((journal_kib - $1)) journal_paths=$((journal_paths - $(printf '%s\n' "$journal_list" | wc -l)))
    [ "$journal_kib" -ge 0 ] && [ "$journal_paths" -ge 0 ] && printf '%s\n' "$journal_kib $journal_paths" >|"$journal_own/$journal_step-room"
}

# journal_for_each FUNCTION: calls it with the type, the access and the path below the folder of each line of journal_list.
journal_for_each() {
    while IFS= read -r journal_item; do
        journal_type=${journal_item%% *} journal_item=${journal_item#* }
        [ -z "$journal_type" ] || "$1" "$journal_type" "${journal_item%% *}" "${journal_item#* .}"
    done <<END
$journal_list
END
}

# journal_for_login FUNCTION: of too many paths, the access guard still needs the paths that a login reads.
journal_for_login() {
    [ -n "${journal_is_strict:-}" ] || return 0
    journal_function=$1
    journal_for_each journal_save_for_login
}

journal_save_for_login() {
    case $journal_top_path$3/ in
    */.ssh/* | /etc/ssh* | /etc/dropbear* | /etc/sudo* | /etc/doas* | /etc/pam.d/* | "$journal_top_path"/)
        case $1 in [48a]???) "$journal_function" "$journal_top_path$3" private ;; esac
        ;;
    esac
}

journal_add_tree_entry() {
    case $1 in
    4???) journal_add path "$journal_top_path$3" folder "$2" ;;
    [8a]???) journal_add path "$journal_top_path$3" copy "$journal_name$3" ;;
    esac
}

# journal_save_new_tree FOLDER: after an operation has filled the folder, records its paths as new. For a path that was saved before,
# the earlier record applies.
journal_save_new_tree() (
    go_to "$1" || exit 0
    journal_top_path=$PWD journal_lines=''
    rm -f -- "$journal_own/$journal_step-room"
    journal_list=$(journal_list_tree "$PWD" -mindepth 1) && journal_take_room 0 || exit 0
    journal_for_each journal_add_new_entry
    journal_write "$journal_lines"
)

# journal_save_replaced_tree FOLDER OLD LISTING: for a folder with paths that an undo must leave alone. OLD has its earlier content
# without them, and LISTING, in the form of archive_listing, its new content.
journal_save_replaced_tree() (
    [ -n "${journal_step:-}" ] || exit 0
    journal_save_tree "$2" "$1" || exit 1

    journal_top_path=$1 journal_list=$3 journal_lines=''
    rm -f -- "$journal_own/$journal_step-room"
    journal_take_room 0 || exit 0
    journal_for_each journal_add_new_entry
    journal_write "$journal_lines"
)

journal_add_new_entry() {
    journal_add path "$journal_top_path$3" missing -
}

# journal_save_access_below FOLDER OWNER GROUP MODE: saves what set_access_below changes.
journal_save_access_below() (
    [ -n "${journal_step:-}" ] && go_to "$1" || exit 0
    journal_top_path=$PWD journal_lines=''
    # Folders come first, and are thus restored last: a hard link can be changed only while it has the owner of its folder.
    journal_list=$(find_access "$@" ! -path "*$lib_newline*" -exec stat -c '%f %u:%g:%a %n' '{}' + | sort -s -k 1.1,1.1)
    if journal_take_room 0; then
        journal_for_each journal_add_access
        journal_add_attributes
        journal_write "$journal_lines"
    else
        journal_record unsaved "the access to $1" 'it has too many paths'
        journal_for_login journal_save_access
    fi
)

# journal_save_other_owners FOLDER: saves the paths in it that have another owner than the folder itself.
journal_save_other_owners() {
    journal_save_access_below "$1" "$(stat -L -c %u -- "$1")" - -
}

journal_add_access() {
    case $1 in
    4???) journal_add path "$journal_top_path$3" folder "$2" ;;
    8???) journal_add path "$journal_top_path$3" access "$2" ;;
    esac
}
