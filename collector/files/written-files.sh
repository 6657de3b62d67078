# shellcheck shell=sh disable=SC2154,SC2059,SC2034
# Writes the files of several operations together, with the same few programs for 1 file as for 200. The files are
# complete, and have their owner and mode, in a private folder beside their final paths. Then they are renamed.

# write_files_in FOLDER STAGING QUOTED: creates the private folder STAGING in FOLDER, and changes to it. QUOTED is its
# path, quoted for sh, for the next session if this one is killed.
write_files_in() {
    go_to "$1" || exit 1
    write_staged=${PWD%/}/$2 write_new=' ' write_old=
    trap 'cd / && rm -rf -- "$write_staged"' EXIT
    trap 'exit 1' HUP INT TERM
    [ -z "${suil_folder:-}" ] || printf 'rm -rf -- %s\n' "$3" >>"$suil_folder/staged"
    note_staged "$write_staged"
    mkdir -m 700 -- "$write_staged" && go_to "$write_staged" || exit 1
    # The owner of FOLDER can exchange the new folder, but not for one of root, and cannot move it out of FOLDER.
    # shellcheck disable=SC3067 # dash, bash and busybox know -O
    [ -O . ] || fail "$write_staged was replaced"
    umask 077
}

# new_file NAME FORMAT: the content of a file that does not exist yet, as a format of printf. No program sees it.
new_file() {
    if [ -e "../$1" ] || [ -L "../$1" ]; then fail "$1 was created after the plan was made"; fi
    write_new="$write_new$1 "
    printf -- "$2" >"./$1" || exit 1
}

# changed_file NAME FORMAT: the same for a file that exists.
changed_file() {
    if [ ! -f "../$1" ] || [ -L "../$1" ]; then fail "$1 is no longer a file"; fi
    write_old="$write_old ../$1"
    printf -- "$2" >"./$1" || exit 1
}

# put_files SUMS OWNER GROUP MODE NAME…: checks the files by what sha256sum prints, and gives them their final paths. If
# that fails for one of them, all new ones are removed, and the status is 3.
put_files() {
    write_sums=$1 write_owner=$2:$3 write_mode=$4
    shift 4
    write_found=$(sha256sum -- "$@") || exit 1
    [ "$write_found" = "$write_sums" ] || fail "new files arrived damaged"
    [ -z "$write_old" ] || copy_attributes "$@"
    chown -- "$write_owner" "$@" && chmod -- "0$write_mode" "$@" || exit 1
    # The kernel removes the capabilities of a file when its owner is set.
    # shellcheck disable=SC2086 # plain names
    [ -z "$write_old" ] || cp --attributes-only --preserve=xattr -- $write_old . 2>/dev/null || :
    # One wait for the whole file system is shorter than many for single files.
    if [ $# -gt 20 ] || [ -n "${journal_unsynced:-}" ]; then sync -f . ${journal_unsynced:+"$journal_unsynced"}; else sync_files "$@"; fi 2>/dev/null || sync
    if ! mv -f -- "$@" ..; then
        for write_name in $write_new; do [ -e "$write_name" ] || rm -f -- "../$write_name"; done
        exit 3
    fi
    cd ..
    # shellcheck disable=SC2086
    [ "$write_new" = ' ' ] || label $write_new
}

# copy_attributes NAME…: copies the owner, ACLs and attributes of the changed files to the new ones. Without a cp that can
# do this, each file is written by itself.
copy_attributes() {
    # Another user who can write in the folder could exchange a file for a symlink in the meantime.
    # shellcheck disable=SC3067
    [ -O .. ] || fail "another user owns the folder"
    case $(stat -c %A ..) in ?????w* | ????????w*) fail "other users can write in the folder" ;; esac
    # shellcheck disable=SC2086 # plain names
    cp --attributes-only --preserve=all --no-preserve=links -- $write_old . 2>/dev/null && touch -- "$@" || exit 1
}

# unpack_entries FOLDER: after write_files_in, unpacks the upload, which is verified and open as 9. It has the new files and
# folders in `new/`, and their lines for the journal and the list. These lines name paths below FOLDER, so it must be no symlink.
unpack_entries() {
    [ "${PWD%/*}" = "${1%/}" ] || fail "$1 leads through a symlink"
    tar -xmf - </proc/self/fd/9 && cd new || exit 1
}

# set_new_access OWNER GROUP MODE PATH…
set_new_access() {
    write_owner=$1:$2 write_mode=$3
    shift 3
    chown -- "$write_owner" "$@" && chmod -- "0$write_mode" "$@" || exit 1
}

# put_entries NODE PATH…: gives the top level of the unpacked archive its final paths, or fails without a change.
put_entries() {
    managed_before "$1" ''
    shift
    for write_name; do
        if [ -e "../../$write_name" ] || [ -L "../../$write_name" ]; then fail "$write_name was created after the plan was made"; fi
    done
    [ ! -s ../records ] || journal_write "$(cat ../records)$lib_newline"
    managed_new=$(cat ../listed)$lib_newline
    cat ../claims 2>/dev/null >>"$managed_claims" || :
    [ -z "${managed_notes:-}" ] || sed "s/^/?$fact_tab/" ../claims 2>/dev/null >>"$managed_notes" || :
    sync -f . ${managed_notes:+"$managed_notes"} 2>/dev/null || sync
    if ! mv -f -- "$@" ../..; then
        for write_name; do [ -e "$write_name" ] || mv -- "../../$write_name" .; done
        exit 1
    fi
    managed_later
    cd ../.. && label -R "$@"
}
