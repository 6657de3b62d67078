# shellcheck shell=sh
# The cron jobs that Ansible has written.

# ID -: `FILE NAME JOB`, with tabs between them, for each line `#Ansible: NAME` that a job follows.
facts_ansible_jobs() {
    facts_found=$(
        set --
        for facts_file in /etc/crontab /etc/cron.d/* /var/spool/cron/* /var/spool/cron/crontabs/* /var/spool/cron/tabs/*; do
            # cron does not read the copies that editors and package tools leave.
            case $facts_file in /etc/cron.d/*~ | /etc/cron.d/*.dpkg-* | /etc/cron.d/*.rpm*) continue ;; esac
            if [ -f "$facts_file" ] && [ -r "$facts_file" ]; then set -- "$@" "$facts_file"; fi
        done
        [ $# = 0 ] || awk 'FNR == 1 { name = "" }
            name != "" { print FILENAME "\t" name "\t" $0 }
            { name = /^#Ansible: / ? substr($0, 11) : "" }' "$@"
    )
    while [ $# -ge 2 ]; do
        fact "$1" "jobs=$facts_found"
        shift 2
    done
}
