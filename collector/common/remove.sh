# shellcheck shell=sh disable=SC2154
# (common/base.sh sets entry, home and uid.)
# The removal of folders, and the mount points that forbid it. Needs common/base.sh and common/facts.sh.

# remove_folder PATH: removes PATH with everything in it. No other code does that, except with suil's temporary folders.
# A symlink at PATH is removed, not followed. An operation that can be undone names the function that saves the folder first.
remove_folder() (
    if [ ! -e "$1" ] && [ ! -L "$1" ]; then exit 0; fi
    go_beside "$1" || exit 1
    case $entry in ./ | ./. | ./..) fail "$1 is not removed: the path does not end with a name" ;; esac
    refuse_mounts "${PWD%/}/${entry#./}" || exit 1
    [ -z "${journal_saves_removals:-}" ] || "$journal_saves_removals" "${PWD%/}/${entry#./}" || exit 1
    rm -rf -- "$entry" || fail "cannot remove $1"
)

# read_mounts REAL PROGRAM: runs awk on the table of mounts. `top` is REAL; `show` prints a path, with `\012` for a newline.
read_mounts() {
    mounts_top=$1 awk '
        function decode(rest,    path, at, code) {
            for (path = ""; (at = match(rest, /\\[01][0-7][0-7]/)) > 0; rest = substr(rest, at + 4)) {
                code = substr(rest, at + 1, 1) * 64 + substr(rest, at + 2, 1) * 8 + substr(rest, at + 3, 1)
                path = path substr(rest, 1, at - 1) sprintf("%c", code)
            }
            return (path rest) == "/" ? "" : path rest
        }
        function show(path,    at) {
            while ((at = index(path, "\n")) > 0) path = substr(path, 1, at - 1) "\\012" substr(path, at + 1)
            print (path == "" ? "/" : path)
        }
        function within(path, folder) { return index(path "/", folder "/") == 1 }
        BEGIN { top = ENVIRON["mounts_top"] }
        { device[NR] = $3; root[NR] = decode($4); point[NR] = decode($5); type = $(NF - 2); options = $NF }
        '"$2" /proc/self/mountinfo
}

# list_mounts REAL: prints the mount points at or below a path without symlinks. Device numbers would not show a bind mount.
list_mounts() {
    read_mounts "$1" 'within(point[NR], top) { show(point[NR]) }'
}

# list_mount_sources REAL: prints two lines for each path at or below REAL that a bind mount or an overlay shows: the path, and
# the mount point. The table names the source of a bind mount by its device and its path in that filesystem.
list_mount_sources() {
    read_mounts "$1" '
        type == "overlay" && point[NR] != "" {
            for (n = split(options, word, /[,=:]/); n > 0; n--)
                if (within(decode(word[n]), top)) { show(decode(word[n])); show(point[NR]) }
        }
        END {
            for (above = 1; above <= NR; above++) {
                if (!within(top, point[above])) continue
                inner = root[above] substr(top, length(point[above]) + 1)
                for (n = 1; n <= NR; n++) {
                    if (n == above || device[n] != device[above] || !within(root[n], inner) || index(root[n], "//deleted")) continue
                    show(top substr(root[n], length(inner) + 1))
                    show(point[n])
                }
            }
        }'
}

# refuse_mounts REAL: returns 1 with a message if the point or the source of a mount is at or below the path, or if that is unknown.
refuse_mounts() {
    mounts_found=$(list_mounts "$1") || return 1
    [ -z "$mounts_found" ] || refuse "$1 was not changed: ${mounts_found%%"$fact_newline"*} is a mount point" || return 1
    mounts_found=$(list_mount_sources "$1") || return 1
    mounts_point=${mounts_found#*"$fact_newline"}
    [ -z "$mounts_found" ] ||
        refuse "$1 was not changed: ${mounts_found%%"$fact_newline"*} is mounted on ${mounts_point%%"$fact_newline"*}"
}

# real_path PATH: prints PATH with the symlinks of its parent folders resolved, under the rules of go_to. With a slash at
# the end, a symlink at PATH is resolved, too. The last parts need not exist.
real_path() (
    real_folder=${1%/*}
    while [ ! -d "$real_folder/" ]; do real_folder=${real_folder%/*}; done
    go_to "${real_folder:-/}" || exit 1
    real_rest=${1#"$real_folder"}
    printf '%s' "${PWD%/}${real_rest%/}"
)

# facts_mounts_below ID PATH…: `real`, as real_path prints it, and the `mounts` and their `sources` at or below it.
facts_mounts_below() {
    while [ $# -ge 2 ]; do
        fact_mounts "$1" "$2"
        shift 2
    done
}

# fact_mounts ID PATH [FIELD]
fact_mounts() {
    if [ ! -e "$2" ]; then
        fact "$1" mounts=
    elif ! fact_real=$(real_path "$2" 2>&1); then
        fact_unknown "$1" "$fact_real"
    elif fact_lines=$(list_mounts "$fact_real" 2>&1) && fact_sources=$(list_mount_sources "$fact_real"); then
        fact "$1" "real=$fact_real" "mounts=$fact_lines" "sources=$fact_sources" ${3:+"$3"}
    else
        fact_unknown "$1" "$fact_lines"
    fi
}

# facts_leaving_home ID USER NEW…: the same for the home of a local user, unless it is NEW already. `shared` is the output
# of home_sharing.
facts_leaving_home() {
    local home_is_indexed=''
    while [ $# -ge 3 ]; do
        if known_line /etc/passwd "$2" && home_from_fields "$known_line" && [ "$home" != "$3" ] && home_trim; then
            [ -n "$home_is_indexed" ] || home_index_homes
            fact_mounts "$1" "$home" "shared=$(home_sharing "$2")"
        else
            fact "$1" mounts=
        fi
        shift 3
    done
}

# home_trim: removes slashes from the end of home. Status 1: it is not an absolute path, or does not exist.
home_trim() {
    while :; do case $home in ?*/) home=${home%/} ;; *) break ;; esac done
    case $home in /*) [ -e "$home" ] ;; *) return 1 ;; esac
}

# home_list_homes: prints `USER:HOME` for each local user. `read` would need a system call for each byte.
home_list_homes() {
    cut -d : -f 1,6 /etc/passwd
}

# home_index_homes: adds each of these lines to the table `homes_in`, under the real path of the home and under each folder above it.
home_index_homes() {
    local IFS="$lib_newline" home_line home_path
    set -f
    for home_line in $(home_list_homes); do
        home_path=${home_line#*:}
        cd -P -- "/${home_path#/}" 2>/dev/null || continue
        home_path=${PWD%/}/
        while [ -n "$home_path" ]; do
            home_path=${home_path%/*}
            index_add homes_in "$home_path" "$home_line"
        done
    done
    set +f
    cd / && home_is_indexed=yes
}

# home_sharing USER: after home_of, prints why the home folder is not that of USER alone.
home_sharing() (
    if [ "$(stat -L -c %u -- "$home")" != "$uid" ]; then
        printf '%s\n' "$home belongs to another user"
        exit 0
    fi
    cd -P -- "$home" 2>/dev/null || exit 0
    home_real=${PWD%/}
    set -f
    IFS=$lib_newline
    if [ -n "${home_is_indexed:-}" ]; then index_find homes_in "$home_real"; else index_lines=$(home_list_homes); fi
    for home_line in $index_lines; do
        home_other=${home_line%%:*} home_path=${home_line#*:}
        if [ "$home_other" = "$1" ] || ! cd -P -- "/${home_path#/}" 2>/dev/null; then continue; fi
        case $PWD/ in "$home_real"/*) printf '%s\n' "$home contains the home of $home_other" && break ;; esac
    done
)
