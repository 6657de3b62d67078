# shellcheck shell=sh disable=SC2154
# (common/base.sh sets the variable entry.)
# Unpacks archives. Needs fetch/fetch.sh and fetch/facts/archive.sh.

# unpack_archive SOURCE SHA256 FOLDER OWNER GROUP MARK STRIP PATTERN…: replaces FOLDER by the content of the archive at
# SOURCE, a URL or a path (with unpack_upload set, it is removed afterwards). STRIP is the number of top levels to leave out; with patterns, only matching files stay. The
# new content is complete before the old one goes, and gets the paths that neither archive has. `-` as OWNER or GROUP means the session's account.
unpack_archive() {
    unpack_from=$1 unpack_sum=$2 unpack_access=$(archive_access "$4" "$5") unpack_mark=$6$fact_newline$4:$5 unpack_strip=$7
    go_beside "$3" make || exit 1
    unpack_name=${entry#./} unpack_above=${PWD%/}
    shift 7
    unpack_work=$unpack_above/.$unpack_name.suil-new
    unpack_clear_work || exit 1
    trap 'cd / && rm -f -- "${unpack_upload:-}" && unpack_clear_work' EXIT
    trap 'exit 1' HUP INT TERM
    # No other user can open this folder. The owner of its parent can exchange it, but not for one of root.
    mkdir -m 0700 -- "./${unpack_work##*/}" && go_to "$unpack_work" || exit 1
    # shellcheck disable=SC3067 # dash, bash and busybox know -O
    [ -O . ] || fail "$unpack_work was replaced"
    case $unpack_from in
    http://* | https://*)
        fetch_checked "$unpack_from" ./archive "$unpack_sum"
        unpack_from=./archive
        ;;
    *) check_digest "$unpack_from" "$unpack_sum" "$unpack_from" ;;
    esac
    mkdir tree
    unpack_tree "$unpack_from"
    while [ "$unpack_strip" -gt 0 ]; do
        mkdir inner
        find tree -mindepth 2 -maxdepth 2 -exec mv -- '{}' inner/ ';'
        if [ -n "$(find tree -mindepth 2 -maxdepth 2)" ]; then fail "two folders of the archive have content of the same name, so it cannot be stripped"; fi
        remove_folder "$PWD/tree"
        mv inner tree
        unpack_strip=$((unpack_strip - 1))
    done
    if [ $# -gt 0 ]; then
        find tree ! -type d | while IFS= read -r unpack_file; do
            unpack_matches "${unpack_file#tree/}" "$@" || rm -f -- "$unpack_file"
        done
        find tree -depth -mindepth 1 -type d -exec rmdir '{}' ';' 2>/dev/null || :
    fi
    if [ -z "$(find tree -mindepth 1 | head -n 1)" ]; then fail 'no files of the archive are left after applying strip and only'; fi
    chmod -R go-w,ug-s tree
    unpack_mode=$(find "../$unpack_name" -maxdepth 0 -type d -exec stat -c %a '{}' + 2>/dev/null) || :
    chmod "0${unpack_mode:-755}" tree
    keep_folder_acl "../$unpack_name" tree
    chown -hR -- "$unpack_access" tree
    (printf '%s\n' "$unpack_mark" && cd tree && archive_listing) >mark
    refuse_mounts "$unpack_above/$unpack_name" || exit 1

    : >unpacked
    : >carried
    if [ -d "../$unpack_name" ] && [ ! -L "../$unpack_name" ]; then
        (archive_open_mark "$unpack_above/$unpack_name" && go_to "$unpack_above/$unpack_name" &&
            { [ -z "$archive_mark" ] || archive_unpacked; }) >unpacked || exit 1
        { cat unpacked && echo / && sed 1,2d mark && echo / && (go_to "$unpack_above/$unpack_name" && archive_listing); } |
            unpack_list_carried >carried
    fi

    cp mark new-mark
    if [ -e "../$unpack_name" ]; then mv -- "../$unpack_name" old; fi
    unpack_swap || exit 1
    if [ -n "${unpack_saves_itself:-}" ]; then journal_save_replaced_tree "$unpack_above/$unpack_name" "$PWD/old" "$(sed 1,2d new-mark)"; fi
    if need selinuxenabled && need restorecon && selinuxenabled; then restorecon -R -- "$unpack_above/$unpack_name" || :; fi
    unpack_clear_work || exit 1
}

# unpack_list_carried: reads three listings with a line `/` between them: the old archive, the new one, and the present folder. Prints
# `move PATH` for each path that neither archive has, after a line `folder PATH` for each of its folders that the new archive lacks.
unpack_list_carried() {
    awk '
        function above(path) { sub("/[^/]*$", "", path); return path }
        function make(folder) {
            if (folder in is_new_folder) return 1
            if (folder in is_new || !make(above(folder))) return 0
            print "folder " folder
            return is_new_folder[folder] = 1
        }
        BEGIN { is_new_folder["."] = 1 }
        $0 == "/" { part++; next }
        { path = $0 }
        !sub(/^[^ ]* [^ ]* \./, ".", path) { next }
        !part { is_old[path] = 1; next }
        part == 1 { is_new[path] = 1; if (/^0 0 /) is_new_folder[path] = 1; next }
        !(path in is_old) && !(path in is_new) { is_added[path] = 1 }
        END { for (path in is_added) if (!(above(path) in is_added) && make(above(path))) print "move " path }'
}

# unpack_swap: in the work folder, moves the carried paths from `old` to `tree`, and puts that in place. They are renamed, so a running
# program keeps its files. It can be repeated after an interruption.
unpack_swap() {
    while IFS= read -r unpack_line; do
        (
            unpack_path=${unpack_line#* .} unpack_target=$unpack_work/tree${unpack_line#* .}
            # The owner of the old folder may have put a symlink in place of a folder.
            cd -P -- "$unpack_work/old${unpack_path%/*}" 2>/dev/null && [ "$PWD" = "$unpack_work/old${unpack_path%/*}" ] || exit 0
            unpack_path=./${unpack_path##*/}
            if [ -e "$unpack_target" ] || { [ ! -e "$unpack_path" ] && [ ! -L "$unpack_path" ]; }; then exit 0; fi

            case $unpack_line in
            move*) mv -- "$unpack_path" "$unpack_target" ;;
            *)
                mkdir -m "$(stat -c %a -- "$unpack_path")" -- "$unpack_target" &&
                    chown -- "$(stat -c %u:%g -- "$unpack_path")" "$unpack_target"
                ;;
            esac
        ) || refuse "cannot move ${unpack_line#* ./}. The files of $unpack_above/$unpack_name are in $unpack_work" || return 1
    done <carried

    rename_path tree "../$unpack_name" || refuse "cannot replace $unpack_above/$unpack_name. Its files are in $unpack_work" || return 1
    rename_path mark "../.$unpack_name.archive"
}

# unpack_clear_work: removes the work folder, even if a killed run has left it. Of the old folder, only the unchanged files of its archive
# are deleted. The rest joins the other edits that suil has replaced.
unpack_clear_work() (
    # shellcheck disable=SC3067 # dash, bash and busybox know -O
    if [ ! -L "$unpack_work" ] && [ -f "$unpack_work/carried" ] && [ -d "$unpack_work/old" ] && go_to "$unpack_work" && [ -O . ]; then
        if [ -d tree ]; then unpack_swap || exit 1; fi
        if [ -f mark ]; then rename_path mark "../.$unpack_name.archive"; fi

        if [ ! -L old ] && (cd old && archive_listing) >listed; then
            if awk 'NR == FNR { known[$0] = 1; next } !($0 in known) { exit 1 }' unpacked listed && [ -s unpacked ]; then
                remove_folder "$unpack_work/old" || exit 1
            else
                unpack_keep_edits || exit 1
            fi
        fi
    fi
    cd / && remove_folder "$unpack_work"
)

# unpack_keep_edits: moves what `old` has besides its archive to the folder that keep_edits uses.
unpack_keep_edits() {
    # Programs of the old owner may still be in `old`, and must not be able to exchange its folders.
    chown -hR -- "$(archive_access - -)" old && chmod -R go-w old && (cd old && archive_listing) >listed || return 1
    awk 'FILENAME == "unpacked" { known[$0] = 1; next } ($0 in known) && !/^0 0 / && sub(/^[^ ]* [^ ]* \./, "old")' unpacked listed |
        tr '\n' '\0' | xargs -0r rm -f -- || return 1
    find old -depth -type d -exec rmdir '{}' + 2>/dev/null || :
    [ -d old ] || return 0

    managed_place
    unpack_edits=${managed_file:-$unpack_above/.suil/managed} unpack_edits=${unpack_edits%/*}/edits
    unpack_copy=$unpack_edits/$(date -u +%Y-%m-%dT%H-%M-%SZ)$unpack_above/$unpack_name
    while [ -e "$unpack_copy" ]; do unpack_copy=$unpack_copy~; done
    (umask 077 && mkdir -p -- "${unpack_copy%/*}") && chmod 700 -- "$unpack_edits" && mv -- old "$unpack_copy" ||
        refuse "the files that were changed in $unpack_above/$unpack_name are in $unpack_work/old" || return 1
    printf 'the files that were changed on the node are in %s\n' "$unpack_copy"
}

# keep_folder_acl OLD NEW: without the ACL, the group would get the rights of its mask, which the mode shows.
keep_folder_acl() {
    if [ -L "$1" ] || [ ! -d "$1" ]; then return 0; fi
    if need getfacl && need setfacl; then
        unpack_acl=$(getfacl -cnps -- "$1") || exit 1
        [ -z "$unpack_acl" ] || printf '%s\n' "$unpack_acl" | setfacl --set-file=- -- "$2"
    else
        case $(ls -ld -- "$1") in ??????????+*) fail "${1#../} has an ACL, and the node has no setfacl to keep it" ;; esac
    fi
}

# archive_access OWNER GROUP: prints them for chown, with the session's account for `-`.
archive_access() {
    own_ids
    if [ "$1" = - ]; then set -- "$own_uid" "$2"; fi
    if [ "$2" = - ]; then set -- "$1" "$own_gid"; fi
    printf '%s:%s' "$1" "$2"
}

# set_archive_owner FOLDER OWNER GROUP MARK: gives an unpacked archive to another owner, with all that was added to it.
set_archive_owner() {
    archive_lines=$(archive_open_mark "$1" && go_to "$1" && archive_unpacked) || exit 1
    give_folder "$(archive_access "$2" "$3")" "$1"
    rewrite "${1%/*}/.${1##*/}.archive" printf '%s\n' "$4" "$2:$3" "$archive_lines"
}

# unpack_tree ARCHIVE: unpacks into `tree`.
unpack_tree() {
    # The tar of BusyBox does not find out the compression by itself.
    unpack_flag=
    case $(od -An -tx1 -N4 -- "$1" | tr -d ' ') in
    504b*) unpack_flag=zip ;;
    1f8b*) unpack_flag=-z ;;
    425a*) unpack_flag=-j ;;
    fd37*) unpack_flag=-J ;;
    28b5*) unpack_flag=--zstd ;;
    esac
    if [ "$unpack_flag" = zip ]; then
        need unzip || fail 'this archive needs unzip on the node'
        unzip -l "$1" >listed || fail 'the archive cannot be read'
        sed 1d listed >names
    else
        tar $unpack_flag -tf "$1" >names || fail 'the archive cannot be read'
    fi
    # A line of unzip begins with the size and the time.
    if grep -E '(^|  )/|(^|[ /])\.\.(/|$)' names >outside; then
        fail "the archive contains a path that points outside its folder: $(head -n 1 outside)"
    fi
    if [ "$unpack_flag" = zip ]; then
        unzip -q "$1" -d tree || fail 'the archive cannot be unpacked'
        return
    fi
    tar $unpack_flag -xf "$1" -C tree || fail 'the archive cannot be unpacked'

    # The files that suil has packed all have this time. Web servers need the real one to tell browsers of a change.
    TZ=UTC0 touch -t 197001022359.59 before-no-time
    TZ=UTC0 touch -t 197001030000.00 no-time
    find tree -type f -newer before-no-time ! -newer no-time -exec touch '{}' +
}

# unpack_matches NAME PATTERN…
unpack_matches() {
    unpack_file_name=$1
    shift
    for unpack_pattern; do
        # shellcheck disable=SC2254
        case $unpack_file_name in $unpack_pattern) return 0 ;; esac
    done
    return 1
}
