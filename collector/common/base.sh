# shellcheck shell=sh disable=SC3013
# (dash, bash and busybox have -ef.)
# Functions for everything that runs on a node. POSIX sh and coreutils (or busybox) only; safe under `set -eu`.
# Operations call them with LC_ALL=C, the sbin folders in PATH and /dev/null as stdin.

# shellcheck disable=SC2034 # for the other files
lib_newline='
'

# How long to wait for another package tool, in seconds.
: "${LOCK_WAIT:=120}"

# need TOOL: true if the command exists.
need() {
    command -v "$1" >/dev/null 2>&1
}

# fail WORDS: ends the script with this message.
fail() {
    printf '%s\n' "$*" >&2
    exit 1
}

# suil_answer WHAT [NAME=VALUE…]: tells suil one of the things in `ScriptAnswer`, as a record of common/facts.sh.
# One printf writes the whole record, so that the records of background jobs do not mix.
suil_answer() {
    local answer_name="$1"
    shift
    printf '%s\0' '>answer' "answer=$answer_name" "$@" .
}

# sync_files PATH…: waits until these files are on the disk. The `sync` of uutils would wait for all disks and shares instead, and
# Ubuntu keeps GNU's beside it.
sync_files() {
    if need gnusync; then gnusync -- "$@"; else sync -- "$@"; fi
}

# own_ids: sets own_uid and own_gid to those of this shell. They are read from the kernel, which needs no process.
own_uid=''
own_ids() {
    [ -z "$own_uid" ] || return 0
    own_gid=''
    { while IFS=' 	' read -r own_word _ own_number _; do
        case $own_word in
        Uid:) own_uid=$own_number ;;
        Gid:) own_gid=$own_number && break ;;
        esac
    done </proc/self/status; } 2>/dev/null || :
    [ -n "$own_uid" ] || own_uid=$(id -u)
    [ -n "$own_gid" ] || own_gid=$(id -g)
}

# with_ends COMMAND…: prints the output with a line end at the end.
with_ends() {
    with_text=$("$@" && printf .)
    with_text=${with_text%.}
    case $with_text in
    '' | *"
") printf %s "$with_text" ;;
    *) printf '%s\n' "$with_text" ;;
    esac
}

# passwd_of USER: prints the line of the account database. Status 2: there is no such user; others: unknown. Only getent
# can read users of a directory service, and takes several users.
passwd_of() {
    if need getent; then
        getent passwd "$@"
        return
    fi
    while IFS= read -r passwd_line; do
        case $passwd_line in
        "$1":*)
            printf '%s\n' "$passwd_line"
            return 0
            ;;
        esac
    done </etc/passwd
    return 2
}

# checked_awk ARG…: fails if the output cannot be written. The awk of BusyBox would succeed, and leave half a file on a full disk.
checked_awk() {
    local checked_text
    checked_text=$(awk "$@" && echo .) && printf %s "${checked_text%.}"
}

# home_of USER: sets home, uid and gid; the status is that of passwd_of.
home_of() {
    home_line=$(passwd_of "$1") || return $?
    home_from_fields "${home_line#*:}"
}

# home_from_fields FIELDS: the same for a line of the account database without the name.
home_from_fields() {
    home_line=${1#*:}
    # shellcheck disable=SC2034 # for those who ask
    uid=${home_line%%:*}
    home_line=${home_line#*:}
    # shellcheck disable=SC2034
    gid=${home_line%%:*}
    home_line=${home_line#*:*:}
    home=${home_line%%:*}
    [ -n "$home" ]
}

# Functions that change files and folders, and are safe for root in folders of other users. The owner of a folder can
# put a symlink into it, and can replace a file between two steps of root. So these functions change to the folder and
# open the files (descriptor 8: the current file, 9: the new one), and do not use a name twice. Functions that exit on
# an error leave `/` as the working folder.

# refuse WORDS: prints an error and returns 1.
refuse() {
    printf '%s\n' "$*" >&2
    return 1
}

# go_to FOLDER [make]: changes to FOLDER; `make` creates missing folders. A symlink that only root can change is followed.
# A symlink that another user can change is followed only to files and folders of that user.
go_to() {
    case $1 in /*) ;; *) set -- "$PWD/$1" "${2:-}" ;; esac
    # If FOLDER contains no symlink, the kernel reports the same path.
    if CDPATH='' cd -P -- "$1" 2>/dev/null && [ "$PWD" = "$1" ]; then return 0; fi
    own_ids
    cd / || return 1
    go_rest=$1/
    while [ -n "$go_rest" ]; do
        go_name=${go_rest%%/*} go_rest=${go_rest#*/}
        case $go_name in
        '' | .) continue ;;
        ..)
            cd -P .. || return 1
            continue
            ;;
        esac
        go_above=${PWD%/}
        if [ -L "./$go_name" ]; then
            link_owner "./$go_name"
            # The target may lead through a symlink of a user. Only the kernel can resolve the symlinks in /proc.
            if [ -z "$link_user" ] && [ -d "./$go_name" ] && [ "${PWD#/proc}" = "$PWD" ]; then
                go_name=$(readlink -- "./$go_name" && printf .) || return 1
                go_rest=${go_name%?.}/$go_rest
                case $go_rest in /*) cd / || return 1 ;; esac
                continue
            fi
            CDPATH='' cd -P -- "./$go_name" || return 1
            [ -z "$link_user" ] || [ "$(stat -c '%u %U' .)" = "$link_user" ] || stray_link "$go_above/$go_name" "$PWD" || return 1
            continue
        fi
        if [ "${2:-}" = make ] && [ ! -d "./$go_name" ]; then mkdir -- "./$go_name" && label "./$go_name" || return 1; fi
        CDPATH='' cd -P -- "./$go_name" || return 1
        [ "$PWD" = "$go_above/$go_name" ] || refuse "$go_above/$go_name was replaced by a symlink" || return 1
    done
}

# link_owner NAME: sets link_user to the uid and name of the user who can change the symlink NAME in the working folder;
# empty if only root or the session's user can. Needs own_ids.
link_owner() {
    link_user=$(stat -c '%u %U' .)
    case ${link_user%% *} in
    0 | "$own_uid") link_user=$(stat -c '%u %U' -- "$1") ;;
    esac
    case ${link_user%% *} in
    0 | "$own_uid") link_user='' ;;
    esac
}

# stray_link LINK TARGET
stray_link() {
    refuse "the symlink $1 is not followed: the user ${link_user#* } can change it, and $2 belongs to another user"
}

# go_beside PATH [make]: changes to the folder that contains PATH, and sets entry to its name there.
go_beside() {
    entry=./${1##*/}
    case ${1%/*} in
    '') go_to / ;;
    *) go_to "${1%/*}" "${2:-}" ;;
    esac
}

# end_of_links PATH: prints PATH with all symlinks resolved, under the rules of go_to.
end_of_links() {
    own_ids
    go_beside "$1" || return 1
    end_user='' end_link='' end_steps=0
    while [ -L "$entry" ]; do
        end_steps=$((end_steps + 1))
        if [ "$end_steps" -gt 40 ]; then refuse "the symlink $1 is part of a loop" || return 1; fi
        link_owner "$entry"
        if [ -n "$link_user" ]; then end_user=$link_user end_link=${PWD%/}/${entry#./}; fi
        # The dot protects line ends at the end of a target.
        end_target=$(readlink -- "$entry" && printf .) || return 1
        end_target=${end_target%?.}
        case $end_target in
        /*) ;;
        *) end_target=${PWD%/}/$end_target ;;
        esac
        while :; do case $end_target in ?*/) end_target=${end_target%/} ;; *) break ;; esac done
        go_beside "$end_target" || return 1
    done
    if [ -n "$end_user" ]; then
        end_there=$entry
        [ -e "$entry" ] || end_there=.
        link_user=$end_user
        [ "$(stat -c '%u %U' -- "$end_there")" = "$end_user" ] || stray_link "$end_link" "${PWD%/}/${entry#./}" || return 1
    fi
    printf '%s' "${PWD%/}/${entry#./}"
}

# open_entry: opens the file named by entry as 8, and sets entry_at to a path of the open file.
open_entry() {
    entry_at=$entry entry_path=${PWD%/}/${entry#./}
    if [ -L "$entry" ] || [ ! -f "$entry" ]; then refuse "$entry_path is not a regular file" || return 1; fi
    if ! { command exec 8<"$entry"; } 2>/dev/null; then
        # Root can open every file. Other users may own files that they cannot read.
        own_ids
        if [ "$own_uid" != 0 ]; then return 0; fi
        refuse "cannot open $entry_path" || return 1
    fi
    entry_at=/proc/self/fd/8
    entry_open=$(readlink "$entry_at" && printf .)
    [ "${entry_open%?.}" = "$entry_path" ] || refuse "$entry_path was replaced by another file" || return 1
    if [ -O . ]; then return 0; fi
    # A hard link to a file of another user is as dangerous as a symlink.
    case $(stat -L -c '%h %u' "$entry_at") in
    "1 "* | *" $(stat -c %u .)") ;;
    *) refuse "$entry_path is a hard link to a file of another user" ;;
    esac
}

# note_staged PATH: lets the next session remove this temporary path after a crash. See managed-notes.sh.
note_staged() {
    [ -z "${managed_notes:-}" ] || printf '!\t%s\n' "$1" 2>/dev/null >>"$managed_notes" || :
}

# stage_file PATH: creates an empty file with mode 0600, and opens it as 9.
stage_file() {
    note_staged "${PWD%/}/${1#./}"
    umask 077
    set -C
    command exec 9>"$1" && [ -f /proc/self/fd/9 ] && stage_status=0 || stage_status=1
    set +C
    umask 022
    return "$stage_status"
}

# change_access PATH OWNER GROUP MODE: owner first, since chown clears the setuid bit. With fewer than five digits, GNU
# chmod keeps the setgid bit of a folder.
change_access() {
    chown -- "$2:$3" "$1" && chmod -- "0$4" "$1"
}

# set_access PATH OWNER GROUP MODE
set_access() {
    if [ -d "$1" ]; then
        go_to "$1" || exit 1
        entry_at=.
    else
        go_beside "$1" && open_entry || exit 1
    fi
    change_access "$entry_at" "$2" "$3" "$4" || exit 1
    exec 8<&-
    cd /
}

# put_file STAGED TARGET OWNER GROUP MODE [LIKE]: replaces the target by the staged file in one step. ACLs, extended
# attributes and SELinux labels of LIKE, or else of the target, are kept if the node has the tools. With OWNER `-`,
# owner, group and mode are kept as well. A symlink is replaced only if put_replaced_link names it.
put_file() {
    put_staged=$1
    case $1 in /*) ;; *) put_staged=$PWD/$1 ;; esac
    go_beside "$2" || exit 1
    if [ -L "$entry" ] && [ "${put_replaced_link:-}" != "$2" ]; then fail "$2 became a symlink after the plan was made"; fi
    if [ -d "$entry" ] && [ ! -L "$entry" ]; then fail "$2 is a directory"; fi
    if [ "${put_staged%/*}" = "${PWD%/}" ]; then put_staged=./${1##*/}; fi
    if ! [ /proc/self/fd/9 -ef "$put_staged" ]; then
        own_ids
        [ -O . ] || [ "$own_uid" != 0 ] || fail "$1 was replaced by another file"
        exec 9<"$put_staged"
    fi
    put_label='' put_like=${6:-} put_same='' put_old_mode=''
    own_ids
    if [ -e "$entry" ] && [ ! -L "$entry" ]; then
        [ /proc/self/fd/8 -ef "$entry" ] || open_entry || exit 1
        put_access=$(stat -L -c '%u %g %a %U %G' -- "$entry_at")
        put_names=${put_access#* * * } put_access=${put_access% * *}
        put_group=${put_access#* } put_old_mode=${put_access##* }
        if [ -z "$put_like" ] && [ "$own_uid" = 0 ]; then
            case $3 in - | "${put_access%% *}" | "${put_names%% *}") put_same=yes ;; esac
            case $4 in - | "${put_group% *}" | "${put_names#* }") ;; *) put_same='' ;; esac
        fi
        put_like=${put_like:-$entry_at}
    else
        put_access="$own_uid $own_gid ${new_file_mode:-644}" put_label=new
    fi
    if [ "$3" != - ]; then put_access="$3 $4 $5"; fi
    put_owner=${put_access%% *} put_mode=${put_access##* }
    put_group=${put_access#* }
    keep_copied=''
    if [ -n "$put_like" ]; then keep_attributes "$put_like"; fi
    if [ -n "$put_same" ] && [ -n "$keep_copied" ]; then
        [ "${put_mode#0}" = "$put_old_mode" ] || chmod -- "$put_mode" /proc/self/fd/9 || exit 1
    else
        change_access /proc/self/fd/9 "$put_owner" "${put_group%% *}" "$put_mode" || exit 1
        if [ -n "$put_like" ]; then keep_capabilities "$put_like"; fi
    fi
    # The copy of the old file in the journal must reach the disk first.
    sync_files /proc/self/fd/9 ${journal_unsynced:+"$journal_unsynced" "${journal_unsynced%/*}/log"} 2>/dev/null || sync
    rename_path "$put_staged" "$entry" || {
        rm -f -- "$put_staged"
        fail "cannot replace $2"
    }
    if [ -n "$put_label" ] && [ -z "$keep_copied" ]; then label "$2"; fi
    exec 8<&- 9<&-
    cd /
}

# rename_path FROM TO: without -T, which old versions of BusyBox lack, mv would follow a symlink to a folder.
rename_path() {
    mv -fT -- "$1" "$2" 2>/dev/null || { [ ! -d "$2" ] && mv -f -- "$1" "$2"; }
}

# rewrite FILE COMMAND…: replaces FILE by the output of COMMAND in one step, unless COMMAND fails. An existing file keeps its
# owner and mode, a new file gets mode 0644. Until then the new file has mode 0600.
rewrite() {
    rewrite_file=$(end_of_links "$1") || exit 1
    shift
    go_beside "$rewrite_file" && rm -f -- "$entry.suil-new" && stage_file "$entry.suil-new" || exit 1
    cd /
    if ! "$@" >&9; then
        rm -f -- "$rewrite_file.suil-new"
        fail "$rewrite_file was not changed: ${1##*/} failed"
    fi
    if [ -e "$rewrite_file" ]; then
        put_file "$rewrite_file.suil-new" "$rewrite_file" - - -
    else
        own_ids
        put_file "$rewrite_file.suil-new" "$rewrite_file" "$own_uid" "$own_gid" "${new_file_mode:-0644}"
    fi
}

# keep_attributes PATH: copies the attributes of PATH to the open staged file. If cp cannot copy them (busybox), other
# tools are used if the node has them.
keep_attributes() {
    if cp --attributes-only --preserve=all -- "$1" /proc/self/fd/9 2>/dev/null; then
        keep_copied=yes
        touch -- /proc/self/fd/9
        return 0
    fi
    if need getfacl && need setfacl; then
        getfacl -p -c -- "$1" 2>/dev/null | setfacl --set-file=- -- /proc/self/fd/9 || :
    fi
    if need getfattr && need setfattr; then
        getfattr -d -m '^user\.' -e base64 --absolute-names -- "$1" 2>/dev/null |
            sed 's|^# file: .*|# file: /proc/self/fd/9|' | setfattr --restore=- 2>/dev/null || :
    fi
}

# keep_capabilities PATH: the kernel removes the capabilities of a file when its owner is set, so they are copied again.
keep_capabilities() {
    if [ -n "$keep_copied" ]; then
        cp --attributes-only --preserve=xattr -- "$1" /proc/self/fd/9 2>/dev/null || :
    elif need getcap && need setcap; then
        keep_found=$(getcap -- "$1" 2>/dev/null) || keep_found=''
        # `PATH cap_x=ep`, and in older versions `PATH = cap_x+ep`.
        keep_found=${keep_found#"$1"}
        keep_found=${keep_found# =}
        if [ -n "$keep_found" ]; then setcap "${keep_found# }" /proc/self/fd/9 || :; fi
    fi
}

# label [-R] PATH…: sets the SELinux labels of new paths according to the node's policy; with -R also in folders.
label() {
    if need selinuxenabled && need restorecon && selinuxenabled; then
        label_deep=''
        [ "${1:-}" != -R ] || { label_deep=-R && shift; }
        # restorecon is confined. Each open file of the session would be a denial in the node's log.
        label_said=$(restorecon ${label_deep:+"$label_deep"} -- "$@" 2>&1 8<&- 9<&-) ||
            printf 'restorecon failed for %s: %s\n' "$*" "$label_said" >&2
    fi
}

# unchanged PATH SHA256: fails if the file has changed since the plan was made; `missing` if there was none. The file
# stays open as 8 for put_file.
# If an earlier operation may have changed the file, edit_again_path names it, and the function edit_again prints its new content.
unchanged() {
    [ "$2" != missing ] || [ -e "$1" ] || return 0
    unchanged_fault="$1 changed after the plan was made"
    [ "$2" != missing ] || unchanged_fault="$1 was created after the plan was made"

    go_beside "$1" && open_entry || exit 1
    unchanged_sum=$(sha256sum <"$entry_at") || fail "cannot read $1"
    if [ "${unchanged_sum%% *}" != "$2" ]; then
        { [ "${edit_again_path:-}" = "$1" ] && [ /proc/self/fd/9 -ef "${staged:-}" ]; } || fail "$unchanged_fault"
        edit_again >|/proc/self/fd/9
    fi
    cd /
}

# make_directory PATH OWNER GROUP MODE: also creates missing parent folders. No other user can open the folder before it
# has its mode.
make_directory() {
    go_beside "$1" make || exit 1
    make_is_new=''
    [ -d "$entry" ] || { mkdir -m 0700 -- "$entry" && make_is_new=yes; } || exit 1
    (set_access "$1" "$2" "$3" "$4") || {
        [ -z "$make_is_new" ] || rmdir -- "$entry"
        exit 1
    }
    cd /
    label "$1"
}

# put_link TARGET PATH: replaces the old symlink by the new one in one step.
put_link() {
    [ ! -e "$2" ] || [ -L "$2" ] || { [ -f "$2" ] && [ "${put_replaced_file:-}" = "$2" ]; } || fail "$2 is not a symlink"
    go_beside "$2" || exit 1
    put_staged=${PWD%/}/${entry#./}.suil-$$
    trap 'rm -f -- "$put_staged"' EXIT
    trap 'exit 1' HUP INT TERM
    note_staged "$put_staged"
    ln -s -- "$1" "$entry.suil-$$"
    mv -fT -- "$entry.suil-$$" "$entry" 2>/dev/null || ln -sfn -- "$1" "$entry"
    label "$2"
    cd /
}

# at_path PATH COMMAND…: runs COMMAND in the folder of PATH, with the file name as the last argument. Does nothing if PATH
# does not exist.
at_path() {
    if [ ! -e "$1" ] && [ ! -L "$1" ]; then return 0; fi
    go_beside "$1" || exit 1
    # Error messages get the full path if no other user can change the folder.
    if [ -O . ]; then entry=${PWD%/}/${entry#./}; fi
    shift
    "$@" -- "$entry"
    cd /
}

# authorize USER BODIES LINES: removes the lines with these keys from the user's authorized_keys, and appends LINES, which
# may be empty. BODIES has the base64 part of one key on each line.
authorize() {
    home_of "$1" || fail "the user $1 does not exist on this node"
    if [ ! -d "$home" ]; then fail "$home, the home of $1, does not exist"; fi
    if [ -L "$home/.ssh" ] || [ -L "$home/.ssh/authorized_keys" ]; then fail "$home/.ssh or its authorized_keys is a symlink"; fi
    if [ -z "$3" ] && [ ! -f "$home/.ssh/authorized_keys" ]; then return 0; fi
    if [ ! -d "$home/.ssh" ]; then make_directory "$home/.ssh" "$uid" "$gid" 0700; fi
    go_beside "$home/.ssh/authorized_keys" || exit 1
    authorize_staged=${PWD%/}/authorized_keys.suil-$$
    trap 'rm -f -- "$authorize_staged"' EXIT
    trap 'exit 1' HUP INT TERM
    stage_file "$entry.suil-$$" || exit 1
    authorize_access="$uid $gid 0600"
    if [ -e "$entry" ]; then
        open_entry || exit 1
        with_ends grep_v "$2" "$entry_at" >&9
        authorize_access='- - -'
    fi
    if [ -n "$3" ]; then printf '%s\n' "$3" >&9; fi
    # shellcheck disable=SC2086 # three words
    put_file "$authorize_staged" "${PWD%/}/authorized_keys" $authorize_access
}

# grep_v WORDS FILE: prints the lines that have none of the words, which are one on each line. If no line is left, that is
# no error. Many words would be too long for an argument.
grep_v() {
    printf '%s\n' "$1" | grep -vF -f - -- "$2" || [ $? = 1 ]
}
