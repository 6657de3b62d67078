# shellcheck shell=sh disable=SC2154,SC2030,SC2031
# (common/base.sh sets own_uid. All functions run in the subshell of refuse_writers, which sets uid.)
# Finds other users who can change a folder whose programs suil runs. Needs common/base.sh.

# refuse_writers USER REAL [NAME…]: returns 1 with a message if a user other than USER, root and that of the session can
# change or replace the path REAL, or anything in its parts NAME. REAL contains no symlinks, and need not exist.
refuse_writers() (
    own_ids
    uid=0
    case $1 in root) ;; *[!0-9]*) home_of "$1" || : ;; *) uid=$1 ;; esac
    shift
    # One line for each combination of mode, user and group.
    writers_list=$(list_open_paths "$@" | awk '!seen[$1 " " $3 " " $4]++')
    [ -n "$writers_list" ] || exit 0
    printf '%s\n' "$writers_list" | while read -r writers_mode _ writers_uid writers_gid writers_path; do
        writers_name=$(name_writer "$writers_mode" "$writers_uid" "$writers_gid")
        [ -z "$writers_name" ] || fail "$writers_name can change /${writers_path#*/}"
    done
)

# list_open_paths REAL [NAME…]: lines of `ls -n` for the paths of other users, and for those that more than the owner may write.
list_open_paths() {
    writers_top=$1
    shift
    for writers_name; do
        shift
        writers_name=$writers_top/$writers_name
        if [ -e "$writers_name" ]; then set -- "$@" "${writers_name%/.}"; fi
    done
    [ $# = 0 ] || find_open_paths 0 "$@"
    [ ! -e "$writers_top" ] || find_open_paths 0 "$writers_top" -maxdepth 0
    set -- /
    while writers_top=${writers_top%/*} && [ -n "$writers_top" ]; do
        if [ -e "$writers_top" ]; then set -- "$@" "$writers_top"; fi
    done
    # In a sticky folder such as /tmp, users cannot replace the files of others.
    find_open_paths -1000 "$@" -maxdepth 0
}

# find_open_paths SAFE ARGUMENT…: write permissions do not count for paths that match `-perm SAFE`; 0: they always count.
find_open_paths() {
    writers_safe=$1
    shift
    find -L "$@" ! -type l ! -type c '(' ! -user 0 ! -user "$uid" ! -user "$own_uid" -o \
        '(' -perm -20 -o -perm -2 ')' ! -perm "$writers_safe" ')' -exec ls -ldnL '{}' + 2>/dev/null || :
}

# name_writer MODE UID GID: prints who else can write a path with these values of ls.
name_writer() {
    case $2 in
    0 | "$uid" | "$own_uid") ;;
    *)
        writers_name=$(passwd_of "$2") || writers_name=$2
        printf '%s\n' "the user ${writers_name%%:*}"
        return
        ;;
    esac
    case $1 in
    ????????w*) echo 'every user' ;;
    *+) echo 'the users of an ACL' ;;
    *) [ "$3" = 0 ] || name_group_member "$3" ;;
    esac
}

# name_group_member GID: prints another member of the group. The members of a group that is not local are unknown.
name_group_member() {
    awk -F: -v gid="$1" -v trusted=" 0 $uid $own_uid " '
        NR == FNR { if (index(trusted, " " $3 " ")) own[$1] = 1; else if ($4 == gid) other = $1; next }
        $3 == gid { known = 1; for (n = split($4, names, ","); n > 0; n--) if (!(names[n] in own)) other = names[n] }
        END { if (other != "") print "the user " other; else if (!known) print "the group " gid }' /etc/passwd /etc/group
}
