# shellcheck shell=sh
# Changes cron jobs under the cron of BusyBox (Alpine).

# shellcheck disable=SC2154 # services/facts/busybox-cron.sh sets it
: "$crontab_folder"

# crontab_set NAME [USER FILE]: puts the line in FILE into the user's crontab, and removes the job from all others.
# Without a user, it only removes. crond reads its folder again when a file in it is replaced.
crontab_set() {
    crontab_name=$1
    for crontab_file in "$crontab_folder"/*; do
        if [ ! -f "$crontab_file" ] || [ "${crontab_file##*/}" = "${2:-}" ]; then continue; fi
        ! grep -qxF -e "# BEGIN cron $crontab_name" "$crontab_file" ||
            { keep_for_undo "$crontab_file" && rewrite "$crontab_file" crontab_without "$crontab_file"; }
    done
    [ $# -ge 3 ] || return 0
    keep_for_undo "$crontab_folder/$2"
    mkdir -p -- "$crontab_folder"
    crontab_new=no
    [ -e "$crontab_folder/$2" ] || crontab_new=yes
    rewrite "$crontab_folder/$2" crontab_with "$crontab_folder/$2" "$3"
    [ "$crontab_new" = no ] || chmod 600 "$crontab_folder/$2"
}

# The content of a crontab without the job.
crontab_without() {
    [ -e "$1" ] || return 0
    awk -v name="$crontab_name" '
        $0 == "# BEGIN cron " name { own = 1 }
        !own { print }
        $0 == "# END cron " name { own = 0 }' "$1"
}

crontab_with() {
    crontab_without "$1" || return 1
    printf '%s\n' "# BEGIN cron $crontab_name"
    cat -- "$2" || return 1
    printf '%s\n' "# END cron $crontab_name"
}
