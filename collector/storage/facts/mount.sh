# shellcheck shell=sh disable=SC3013,SC2154,SC2030,SC2031
# (dash, bash and busybox have -ef. common/index.sh sets index_lines, and home_of sets home. Subshells keep their own variables.)
# The mounts, the swap areas in use, and their lines in /etc/fstab. Needs common/facts.sh and common/index.sh.

# ID WORD HOW SOURCE PATH: what is mounted on PATH now (`now`, `root`), whether that is SOURCE (`same`: yes, no or empty), and
# the line of /etc/fstab (`saved`), which writes PATH as WORD. HOW: `bind`: SOURCE is a path; `device`: SOURCE is a block
# device, or a file that a loop device shows; `-`: SOURCE is not compared here. `hides`: the first names in PATH that
# a new mount would hide. `login`: yes if the login user's keys are below PATH. `refused`: why the kernel refuses `saved`.
facts_mount() (
    mount_home=$(home_of "${SUDO_USER:-${DOAS_USER:-root}}" 2>/dev/null && cd -P -- "$home" 2>/dev/null && pwd) || mount_home=
    mount_index_tables
    while [ $# -ge 5 ]; do
        facts_id=$1 facts_name=$2 facts_kind=$3 facts_source=$4 facts_file=$5
        shift 5
        facts_same='' mount_names='' mount_said='' mount_login=no
        index_find fstab "$facts_name"
        mount_find_saved "$facts_name" <<END
$index_lines
END
        mount_at "$facts_file" "$facts_name" || [ "$facts_source" -ef "$facts_file" ] || mount_content "$facts_file"
        case $mount_home/.ssh/ in "${mount_real%/}"/*) mount_login=yes ;; esac
        case $facts_value:$facts_kind in
            :*) ;;
            *:bind)
                facts_same=no
                [ ! "$facts_source" -ef "$facts_file" ] || facts_same=yes
                ;;
            *:device) mount_is_device "$facts_source" "$facts_from" "$facts_device" && facts_same=yes || facts_same=no ;;
        esac
        [ -z "$facts_value" ] || [ -z "$facts_found" ] || mount_check_saved
        fact "$facts_id" "now=$facts_value" "root=$facts_root" "same=$facts_same" "saved=$facts_found" \
            "hides=$mount_names" "login=$mount_login" "refused=$mount_said"
    done
)

# mount_index_tables: reads the table of mounts and /etc/fstab once. Only for a subshell in which neither changes.
mount_index_tables() {
    mount_is_indexed=yes
    while read -r mount_id mount_parent facts_number facts_there facts_word facts_rest; do
        index_add mounted "$facts_word" "$mount_id $mount_parent $facts_number $facts_there $facts_word $facts_rest"
    done <"${mount_table:-/proc/self/mountinfo}"

    [ -r /etc/fstab ] || return 0
    while read -r facts_there facts_word facts_rest || [ -n "$facts_there" ]; do
        case $facts_there in '' | '#'*) continue ;; esac
        index_add fstab "$facts_word" "$facts_there $facts_word $facts_rest"
        case $facts_word in */) index_add fstab "${facts_word%/}" "$facts_there $facts_word $facts_rest" ;; esac
    done </etc/fstab
}

# mount_saved WORD: sets facts_found to the line of /etc/fstab for the folder WORD.
mount_saved() {
    facts_found=
    [ ! -r /etc/fstab ] || mount_find_saved "$1" </etc/fstab
}

# mount_find_saved WORD: the same for the lines on stdin.
mount_find_saved() {
    facts_found=
    while read -r facts_there facts_word facts_rest || [ -n "$facts_there" ]; do
        case $facts_there in '' | '#'*) continue ;; esac
        case $facts_word in "$1" | "$1/") facts_found="$facts_there $1 $facts_rest" ;; esac
    done
}

# mount_at PATH [WORD]: true if something is mounted on PATH. Sets the variables of mount_find, and mount_real to the
# path without symlinks, which the kernel uses.
mount_at() {
    mount_real=$1
    mount_find "${2:-$(mount_word "$1")}"
    if [ -z "$facts_value" ] && [ -d "$1" ]; then
        mount_real=$(CDPATH='' cd -P -- "$1" 2>/dev/null && pwd) || mount_real=$1
        [ "$mount_real" = "$1" ] || mount_find "$(mount_word "$mount_real")"
    fi
    [ -n "$facts_value" ]
}

# mount_find WORD: sets facts_value, facts_root, facts_from, facts_device, facts_type, facts_options and facts_super (the
# options of the filesystem) to those of the mount on WORD. facts_value is empty if it has none, or if another mount hides it.
mount_find() {
    facts_value='' facts_root='' facts_from='' facts_device='' mount_look=$1 mount_ids=' '
    mount_select_lines "$1"
    set --
    while read -r mount_id mount_parent facts_number facts_there facts_word facts_rest; do
        [ -n "$facts_word" ] || continue
        case $mount_look/ in "$facts_word"/*) ;; *) continue ;; esac
        [ "$mount_id" != "$mount_parent" ] || mount_parent=none
        mount_ids="$mount_ids$mount_id "
        set -- "$@" "$mount_parent ${#facts_word} $mount_id $facts_number $facts_there $facts_rest"
    done <<END
$mount_selected
END
    # The order of the table says nothing. Like the kernel, this goes from each mount to its child with the shortest path.
    mount_id='' mount_top=''
    while :; do
        mount_next='' mount_length=${#mount_look}
        for facts_rest in "$@"; do
            mount_parent=${facts_rest%% *} facts_rest=${facts_rest#* }
            case $mount_ids in *" $mount_parent "*) ;; *) mount_parent= ;; esac
            if [ "$mount_parent" = "$mount_id" ] && [ "${facts_rest%% *}" -le "$mount_length" ]; then
                mount_length=${facts_rest%% *} mount_next=${facts_rest#* }
            fi
        done
        [ -n "$mount_next" ] || break
        mount_id=${mount_next%% *}
        [ "$mount_length" != "${#mount_look}" ] || mount_top=${mount_next#* }
    done
    [ -n "$mount_top" ] || return 0
    facts_device=${mount_top%% *} facts_rest=${mount_top#* }
    facts_root=${facts_rest%% *} facts_rest=${facts_rest#* }
    facts_options=${facts_rest%% *} facts_rest=${facts_rest#* - }
    facts_type=${facts_rest%% *} facts_rest=${facts_rest#* }
    facts_from=${facts_rest%% *} facts_super=${facts_rest#* }
    facts_value="$facts_from $mount_look $facts_type $facts_options"
}

# mount_select_lines WORD: sets mount_selected to the lines of the table for WORD and the folders above it, and maybe a few others.
# The shell would read the whole table byte by byte.
mount_select_lines() {
    mount_above=$1 mount_selected=''
    set --
    while [ -n "$mount_above" ]; do
        set -- "$@" -e " $mount_above "
        index_find mounted "$mount_above"
        mount_selected=$mount_selected$index_lines
        case $mount_above in */*) mount_above=${mount_above%/*} ;; *) break ;; esac
    done
    [ -z "${mount_is_indexed:-}" ] && [ $# -gt 0 ] || return 0
    mount_selected=$(grep -F "$@" -- "${mount_table:-/proc/self/mountinfo}") || [ $? = 1 ]
}

# mount_content PATH: sets mount_names to the first names in this folder.
mount_content() {
    mount_names=
    # The symlink of another user is not followed. The mount fails for that reason.
    (go_to "$1") 2>/dev/null || return 0
    for mount_entry in "$1"/* "$1"/.[!.]* "$1"/..?*; do
        [ -e "$mount_entry" ] || [ -L "$mount_entry" ] || continue
        [ "${mount_entry##*/}" != lost+found ] || continue
        case $mount_names in *,*,*) mount_names="$mount_names and more" && break ;; esac
        mount_names=$mount_names${mount_names:+, }${mount_entry##*/}
    done
}

# mount_split LINE: sets mount_source, mount_type and mount_options to the words of a line of /etc/fstab.
mount_split() {
    set -f
    # shellcheck disable=SC2086 # its words
    set -- $1
    set +f
    mount_source=${1:-} mount_type=${3:-auto} mount_options=${4:-defaults}
    case $mount_source$mount_options in
        *\\*) mount_source=$(mount_text "$mount_source") mount_options=$(mount_text "$mount_options") ;;
    esac
}

# mount_trial SOURCE TYPE OPTIONS: mounts it for a moment, in a namespace that no other process sees. Sets mount_said.
mount_trial() {
    # shellcheck disable=SC2016 # for the other shell
    mount_said=$(unshare -m sh -c 'mount -n -t "$2" -o "$3" -- "$1" /proc/fs && { umount -n /proc/fs || :; }' sh "$@" 2>&1) && return 0
    mount_said=$(printf '%s\n' "$mount_said" | sed -n '1{s|/proc/fs: ||;p;}')
    return 1
}

# Sets mount_said if the kernel refuses the type or the options of the saved line for the filesystem that is mounted. It is
# asked only about words that the mount does not show. A second mount of these types does not change the first.
mount_check_saved() {
    case $facts_type in ext[234] | xfs | btrfs | vfat | tmpfs) ;; *) return 0 ;; esac
    mount_split "$facts_found"
    # The line may be for another source, and a helper of mount may do anything.
    [ "$facts_same" = yes ] || [ "$mount_source" = "$facts_from" ] || return 0
    ! need "mount.${mount_type%%.*}" || return 0
    mount_rest=$mount_options, mount_unseen=''
    while [ -n "$mount_rest" ]; do
        mount_option=${mount_rest%%,*} mount_rest=${mount_rest#*,}
        case $mount_option in
            bind | rbind | move | remount | *context=*) return 0 ;;
            '' | defaults | nofail | auto | noauto | _netdev | r[ow] | [xX]-* | loop* | offset=* | sizelimit=* | verity.*) continue ;;
        esac
        case ,$facts_options,$facts_super, in *,"$mount_option",*) ;; *) mount_unseen=$mount_unseen,$mount_option ;; esac
    done
    # A filesystem of type ext3 may be mounted as ext4, but not as both at once.
    case $mount_type:$facts_type in auto:* | ext[234]:ext[234]) mount_type=$facts_type ;; esac
    [ "$mount_type$mount_unseen" != "$facts_type" ] || return 0
    if ! mount_trial "$facts_from" "$facts_type" "${facts_super%%,*}" ||
        mount_trial "$facts_from" "$mount_type" "${facts_super%%,*}$mount_unseen"; then
        mount_said=
    fi
}

# mount_text WORD: the reverse of mount_word.
mount_text() {
    printf %s "$1" | sed 's/^\\043/#/; s/\\040/ /g; s/\\011/	/g; s/\\134/\\/g'
}

# mount_word PATH: prints PATH in the notation of the kernel and /etc/fstab.
mount_word() {
    case $1 in
        *[\\\ \	]*) printf %s "$1" | sed 's/\\/\\134/g; s/ /\\040/g; s/	/\\011/g' ;;
        *) printf %s "$1" ;;
    esac
}

# mount_is_device WANTED FROM NUMBER: true if the mount of the device FROM (`major:minor` NUMBER) shows WANTED.
mount_is_device() {
    mount_want=$1
    if [ ! -e "$mount_want" ]; then
        # Without udev there are no folders under /dev/disk.
        case $mount_want in
            /dev/disk/by-uuid/*) mount_want=$(findfs "UUID=${mount_want##*/}" 2>/dev/null) || return 1 ;;
            /dev/disk/by-label/*) mount_want=$(findfs "LABEL=${mount_want##*/}" 2>/dev/null) || return 1 ;;
            *) return 1 ;;
        esac
    fi
    [ ! "$mount_want" -ef "$2" ] || return 0
    if [ -f "$mount_want" ]; then
        mount_file=
        [ ! -r "/sys/block/${2##*/}/loop/backing_file" ] || IFS= read -r mount_file <"/sys/block/${2##*/}/loop/backing_file" || :
        [ "$mount_want" -ef "$mount_file" ]
        return
    fi
    mount_number=$(stat -L -c '%t %T' -- "$mount_want" 2>/dev/null) || return 1
    [ "$((0x${mount_number% *})):$((0x${mount_number#* }))" != "$3" ] || return 0
    # btrfs can have several devices, and the kernel names only one of them.
    mount_want=$(readlink -f -- "$mount_want") mount_from=$(readlink -f -- "$2")
    for mount_file in /sys/fs/btrfs/*/devices; do
        [ ! -e "$mount_file/${mount_want##*/}" ] || [ ! -e "$mount_file/${mount_from##*/}" ] || return 0
    done
    return 1
}

# ID WORD PATH: whether the kernel uses the swap at PATH, and its line in /etc/fstab, which contains it as WORD.
facts_swap() {
    while [ $# -ge 3 ]; do
        facts_id=$1 facts_name=$2 facts_file=$3
        shift 3
        facts_value=no facts_found=
        if swap_is_used "$facts_file"; then facts_value=yes; fi
        if [ -r /etc/fstab ]; then
            while read -r facts_source facts_word facts_type facts_rest || [ -n "$facts_source" ]; do
                if [ "$facts_type" = swap ] && [ "$facts_source" = "$facts_name" ]; then
                    facts_found="$facts_source $facts_word $facts_type $facts_rest"
                fi
            done </etc/fstab
        fi
        fact "$facts_id" "now=$facts_value" "saved=$facts_found"
    done
}

# swap_is_used PATH: also sets swap_priority.
# shellcheck disable=SC2034
swap_is_used() {
    while read -r swap_file _ _ _ swap_priority; do
        case $swap_file in *\\*) swap_file=$(mount_text "$swap_file") ;; esac
        [ ! "$1" -ef "$swap_file" ] || return 0
    done </proc/swaps
    return 1
}
