# shellcheck shell=sh disable=SC2154,SC2034
# (The files of undo/ share their variables, and common/base.sh sets entry.)
# Saves the paths that several operations remove together. Each operation gets the same records as if it ran by itself.

# journal_save_leaving file|link FOLDER ID:NAME…: saves small files or symlinks, with one cp for all if that is possible.
journal_save_leaving() {
    leaving_kind=$1 leaving_folder=${2%/}
    shift 2
    if [ $# -gt 1 ] && [ -z "$journal_has_plain_cp" ] && go_to "${leaving_folder:-/}" 2>/dev/null && journal_copy_leaving "$@"; then
        for leaving_pair; do
            journal_step=${leaving_pair%%:*}
            journal_record path "${PWD%/}/${leaving_pair#*:}" copy "$journal_name/${leaving_pair#*:}"
        done
        cd /
        return
    fi

    for leaving_pair; do
        journal_step=${leaving_pair%%:*}
        case $leaving_kind in
        file) journal_save_file "$leaving_folder/${leaving_pair#*:}" small ;;
        link) journal_save_entry "$leaving_folder/${leaving_pair#*:}" unknown ;;
        esac
    done
}

# journal_copy_leaving ID:NAME…: copies these entries of the working folder. Fails if one of them is not as the plan has found it, or
# needs further records, as a hard link does.
journal_copy_leaving() {
    journal_step=${1%%:*} journal_lines='' leaving_names='' leaving_count=0
    for leaving_pair; do
        leaving_name=./${leaving_pair#*:} leaving_count=$((leaving_count + 1))
        case $leaving_kind in
        file) [ -f "$leaving_name" ] && [ ! -L "$leaving_name" ] ;;
        link) [ -L "$leaving_name" ] ;;
        esac || return 1
        leaving_names="$leaving_names \"./\${$leaving_count#*:}\""
    done
    eval "set --$leaving_names"

    journal_copy small "$@" || return 1
    [ -n "$journal_lines" ] || return 0
    (cd -- "$journal_file" && rm -f -- "$@") && rmdir -- "$journal_file"
    return 1
}

# journal_save_leaving_folders ID:PATH…: saves folders without their content, and reads the attributes of all of them together.
journal_save_leaving_folders() {
    journal_lines=''
    for leaving_pair; do
        journal_step=${leaving_pair%%:*}
        if go_beside "${leaving_pair#*:}" 2>/dev/null && [ -d "$entry" ] && [ ! -L "$entry" ]; then
            journal_add path "${PWD%/}/${entry#./}" folder "$(stat -c %u:%g:%a -- "$entry")"
        else
            journal_write_folders
            journal_save_entry "${leaving_pair#*:}" unknown
            journal_lines=''
        fi
    done
    cd /
    journal_write_folders
}

journal_write_folders() {
    [ -n "$journal_lines" ] || return 0
    journal_add_attributes
    journal_write "$journal_lines"
}

# journal_sync_all: waits until all copies and records are on the disk. One wait for the file system is shorter than many for single files.
journal_sync_all() {
    ! journal_is_kept || sync -f -- "$journal_kept" 2>/dev/null || sync
    journal_unsynced=''
}
