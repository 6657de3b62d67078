# shellcheck shell=sh
# The facts of cron jobs under the cron of BusyBox (Alpine), which reads one file for each user.

# shellcheck disable=SC2154 # common/facts.sh sets them
: "$facts_newline" "$facts_tab"

# Alpine has a symlink from the one to the other.
: "${crontab_folder:=/var/spool/cron/crontabs}"

# crontab_job NAME: prints `USER LINE`, with a tab between, for each line of the job in any user's file.
crontab_job() {
    for crontab_file in "$crontab_folder"/*; do
        [ -f "$crontab_file" ] || continue
        awk -v name="$1" -v user="${crontab_file##*/}" -v OFS="$facts_tab" '
            $0 == "# END cron " name { own = 0 }
            own { print user, $0 }
            $0 == "# BEGIN cron " name { own = 1 }' "$crontab_file"
    done
}

# ID NAME
facts_crontab_job() {
    while [ $# -ge 2 ]; do
        fact "$1" "lines=$(crontab_job "$2")"
        shift 2
    done
}
