# shellcheck shell=sh disable=SC2154
# (lib.sh sets entry, home and uid.)
# The removal of folders, and the mount points that forbid it. Needs lib.sh and facts.sh.

# remove_folder PATH: removes PATH with everything in it. No other code does that, except with suil's temporary folders.
# A symlink at PATH is removed, not followed.
remove_folder() (
    if [ ! -e "$1" ] && [ ! -L "$1" ]; then exit 0; fi
    go_beside "$1" || exit 1
    case $entry in ./ | ./. | ./..) fail "$1 is not removed: the path does not end with a name" ;; esac
    refuse_mounts "${PWD%/}/${entry#./}" || exit 1
    rm -rf -- "$entry" || fail "cannot remove $1"
)

# list_mounts REAL: prints the mount points at or below a path without symlinks, with `\012` for a newline. Device numbers
# would not show a bind mount.
list_mounts() {
    mounts_top=$1 awk '
        BEGIN { plain["040"] = " "; plain["011"] = "\t"; plain["012"] = "\n"; plain["134"] = "\\"; plain["043"] = "#" }
        {
            path = shown = ""
            for (rest = $5; (at = index(rest, "\\")) > 0; rest = substr(rest, at + 4)) {
                code = substr(rest, at + 1, 3)
                path = path substr(rest, 1, at - 1) plain[code]
                shown = shown substr(rest, 1, at - 1) (code == "012" ? "\\012" : plain[code])
            }
            if (index(path rest "/", ENVIRON["mounts_top"] "/") == 1) print shown rest
        }' /proc/self/mountinfo
}

# refuse_mounts REAL: returns 1 with a message if a mount point is at or below the path, or if that is unknown.
refuse_mounts() {
    mounts_found=$(list_mounts "$1") || return 1
    [ -z "$mounts_found" ] || refuse "$1 was not changed: ${mounts_found%%"$fact_newline"*} is a mount point"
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

# facts_mounts_below ID PATH…: `real`, as real_path prints it, and the `mounts` at or below it.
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
    elif fact_lines=$(list_mounts "$fact_real" 2>&1); then
        fact "$1" "real=$fact_real" "mounts=$fact_lines" ${3:+"$3"}
    else
        fact_unknown "$1" "$fact_lines"
    fi
}

# facts_leaving_home ID USER NEW…: the same for the home of a local user, unless it is NEW already. `shared` is the output
# of home_sharing.
facts_leaving_home() {
    while [ $# -ge 3 ]; do
        if known_line /etc/passwd "$2" && home_of "$2" "$2:$known_line" && [ "$home" != "$3" ] && home_trim; then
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

# home_sharing USER: after home_of, prints why the home folder is not that of USER alone.
home_sharing() (
    if [ "$(stat -L -c %u -- "$home")" != "$uid" ]; then
        echo "$home belongs to another user"
        exit 0
    fi
    cd -P -- "$home" 2>/dev/null || exit 0
    home_real=${PWD%/}
    while IFS=: read -r home_other _ _ _ _ home_path _; do
        if [ "$home_other" = "$1" ] || ! cd -P -- "/${home_path#/}" 2>/dev/null; then continue; fi
        case $PWD/ in "$home_real"/*) echo "$home contains the home of $home_other" && break ;; esac
    done </etc/passwd
)
