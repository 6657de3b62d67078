# shellcheck shell=sh disable=SC2154
# (common/base.sh sets lib_newline.)
# Changes services, and reports why they do not run.

# service_change UNIT VERB…: reload-units, unmask, mask, enable, disable, stop, start, start-anew, restart, reload,
# try-restart, try-reload. `start-anew` restarts a service that was started in the meantime, since it may be running
# with old files. `links:RUN:LINE` restores its symlinks from a record of the journal.
service_change() {
    service_unit=$1
    shift
    service_later=''
    service_know "$service_unit"
    # systemctl refuses to enable an alias, such as `bind9` for `named`. A new package may have brought it.
    case " $* " in *' enable '* | *' disable '*)
        service_get Id
        case $service_value in *.service) service_unit=$service_value service_known=$service_value ;; esac
        ;;
    esac
    if [ "$1" = enable ] && service_starts_first "${2:-}"; then
        service_later=enable
        shift
    fi
    for service_verb in "$@" $service_later; do
        case $service_verb in
            reload-units)
                systemctl daemon-reload
                service_known=''
                continue
                ;;
            links:*)
                service_record=${service_verb#*:}
                journal_use "${service_record%:*}" unit_restore_saved_links "${service_record#*:}" || return 1
                service_known=''
                continue
                ;;
            # systemctl would run the init script's tools and read all units again, although nothing changes.
            enable) ! service_is_enabled_by_package || continue ;;
            start-anew)
                service_verb=start
                service_know "$service_unit"
                # A start would join the attempt that systemd is making with the old files.
                if service_is_active || service_has ActiveState=activating; then service_verb=restart; fi
                ;;
            reload) service_verb=$(service_reload_verb "$service_unit") ;;
            try-reload) service_verb=try-$(service_reload_verb "$service_unit") ;;
        esac
        # A stopped service stays so, and needs no watch.
        case ${suil_was_up:-}:$service_verb in no:try-*) rm -f -- "${suil_service:?}-told" ;; esac
        case $service_verb in
            start | *restart)
                selinux_prepare_start "$service_unit"
                service_know "$service_unit"
                ! service_may_be_outdated || systemctl daemon-reload
                # systemd refuses to start a unit that was started too often, until its failures are reset.
                service_has ActiveState=inactive InactiveExitTimestampMonotonic=0 ||
                    systemctl reset-failed -- "$service_unit" 2>/dev/null || :
                ;;
            *) service_known='' ;;
        esac
        [ -n "${service_is_watched:-}" ] || service_begun=$(service_clock)
        service_option=''
        # systemd reads all units again only once, while suil waits for the watches anyway.
        if [ "$service_verb" = "$service_later" ] && [ -n "${service_is_watched:-}" ]; then
            service_option=--no-reload
        fi
        # Until the reload, a socket still knows the alias of a disabled service, and would start it again after its stop.
        case "$service_verb: $* " in *' disable stop '*) ;; disable:*) service_option=${units_may_wait:+--no-reload} ;; esac
        [ -z "$service_option" ] || postpone_unit_reload
        service_say=$(unit_control "$service_verb" "$service_unit" "$service_option" 2>&1) || {
            # The plan cannot know whether a new package brings the unit.
            case $service_verb in stop | disable) service_know "$service_unit" && service_has LoadState=not-found ActiveState=inactive && continue ;; esac
            service_failed "$service_verb" "$service_say"
            return 1
        }
        case $service_verb in
            start | restart)
                if [ -n "${service_is_watched:-}" ]; then
                    read -r service_now _ </proc/uptime
                    printf '%s\n' "$service_now" >"${suil_service:?}-started"
                else
                    service_up
                fi
                ;;
            enable) service_enabled ;;
            # Its socket may have started it again. A stop after the mask alone would not run its ExecStop.
            mask) case " $* " in *' stop '*) systemctl stop -- "$service_unit" 2>/dev/null || : ;; esac ;;
        esac
    done
}

# service_reload_verb UNIT: the verb of systemctl that makes it read its files again. If systemd listens for sshd, a reload
# kills sshd: it tries to open the ports itself. A restart leaves open sessions alone.
service_reload_verb() {
    if [ "$1" = ssh.service ] && systemctl is-active -q -- ssh.socket; then echo restart; else echo reload-or-restart; fi
}

# reload_units: makes systemd read all units again. Adjacent steps that only change units set units_may_wait, and share one reload.
reload_units() {
    if [ -n "${units_may_wait:-}" ]; then postpone_unit_reload; else systemctl daemon-reload; fi
}

postpone_unit_reload() {
    echo due >|"$suil_folder/reload-units"
}

finish_unit_reload() {
    [ -s "$suil_folder/reload-units" ] || return 0
    systemctl daemon-reload && true >|"$suil_folder/reload-units"
}

# load_new_unit UNIT PATH: after its file was created. systemd loads a unit when it is first needed, unless it knows an
# earlier state of it. Reading all units again takes much longer.
load_new_unit() {
    service_shown=$lib_newline$(systemctl show -p LoadState -p NeedDaemonReload -p FragmentPath -- "$1")$lib_newline || :
    service_has LoadState=loaded NeedDaemonReload=no "FragmentPath=$2" || reload_units
}

# reschedule_timer UNIT: after its calendar has changed. systemd would count the new times from the last run or the last start, even after
# a restart, and at once catch up on a time in between. It forgets both if the timer is stopped and disabled during a reload.
reschedule_timer() {
    # With an invalid time, the timer must stay up until its restart fails, so that the rollback starts it again.
    sed -n 's/^OnCalendar=//p' "/etc/systemd/system/$1" | while IFS= read -r timer_time; do
        systemd-analyze calendar "$timer_time" >/dev/null 2>&1 || exit 1
    done || { systemctl daemon-reload; return; }

    systemctl stop -- "$1"
    rm -f -- "/etc/systemd/system/timers.target.wants/$1" "/var/lib/systemd/timers/stamp-$1"
    systemctl daemon-reload || :
    systemctl enable --now -- "$1"
}

# restart_timer_without_run UNIT: systemd runs the job at once if a time after the boot has passed, and counts an interval only from a run.
# So the timer elapses once while a condition skips its job.
restart_timer_without_run() (
    timer_name=$1 timer_job=${1%.timer}.service timer_folder=/run/systemd/system
    trap 'rm -f -- "$timer_folder/$timer_name.d/suil-skip.conf" "$timer_folder/$timer_job.d/suil-skip.conf"; systemctl daemon-reload' EXIT
    trap 'exit 1' HUP INT TERM
    mkdir -p -- "$timer_folder/$1.d" "$timer_folder/$timer_job.d"
    printf '%s\n' '[Unit]' 'ConditionPathExists=!/' >|"$timer_folder/$timer_job.d/suil-skip.conf"
    printf '%s\n' '[Timer]' OnActiveSec=0 AccuracySec=1us RandomizedDelaySec=0 >|"$timer_folder/$1.d/suil-skip.conf"
    systemctl daemon-reload
    systemctl restart -- "$1"

    timer_tries=100
    while [ "$((timer_tries -= 1))" -gt 0 ]; do
        # The start of the job must have been tried, unless an earlier one is still at work.
        if [ "$(systemctl show --value -p LastTriggerUSecMonotonic -- "$1")" != 0 ]; then
            service_show "$timer_job"
            if service_has Job= || service_has ActiveState=activating; then exit 0; fi
        fi
        sleep 0.1
    done
    fail "$1 does not elapse"
)

# service_know UNIT: reads the state of the unit before an operation, with one call for all who need it.
service_known=''
service_know() {
    [ "$service_known" != "$1" ] || return 0
    service_known=$1
    service_show "$1"
}

# service_show UNIT…: sets service_shown to their states, with an empty line between two units.
service_show() {
    service_shown=$lib_newline$(systemctl show -p Id -p Type -p LoadState -p ActiveState -p SubState -p Result \
        -p UnitFileState -p NeedDaemonReload -p Job -p NRestarts -p MainPID -p Conflicts -p ConflictedBy -p BoundBy -p RequiredBy \
        -p ConsistsOf -p FragmentPath -p DropInPaths -p InactiveExitTimestampMonotonic \
        -p ActiveEnterTimestampMonotonic -p ActiveExitTimestampMonotonic -- "$@" 2>/dev/null) || :
    service_shown=$service_shown$lib_newline
}

# service_has PROPERTY=VALUE…: true if that state has all of them.
service_has() {
    for service_word; do
        case $service_shown in *"$lib_newline$service_word$lib_newline"*) ;; *) return 1 ;; esac
    done
}

# service_get PROPERTY: sets service_value to its value in that state; empty if it has none.
service_get() {
    service_value=${service_shown#*"$lib_newline$1="}
    service_value=${service_value%%"$lib_newline"*}
}

# service_may_be_outdated: true if systemd may have loaded other files for that unit. systemd notices only a file that has become newer,
# but a symlink may lead to an older release or to a restored file.
service_may_be_outdated() {
    ! service_has NeedDaemonReload=yes || return 0

    for service_property in FragmentPath DropInPaths; do
        service_get "$service_property"
        for service_file in $service_value; do
            [ ! -L "$service_file" ] || return 0
            case $service_file in */systemd/* | /etc/init.d/*) ;; /*) return 0 ;; esac
        done
    done
    return 1
}

service_is_active() {
    service_has ActiveState=active || service_has ActiveState=reloading || service_has ActiveState=refreshing
}

# service_starts_first VERB: true if VERB is a start that can come before `enable`. That takes a while, in which the
# service can already show that it stays up. It also makes systemd read all units again: a start may need that, and
# systemd then forgets that a oneshot service has done its work.
service_starts_first() {
    case $1 in start*) ;; *) return 1 ;; esac
    ! service_has Type=oneshot && service_has LoadState=loaded NeedDaemonReload=no UnitFileState=disabled
}

# service_is_from_package: true if the unit's file is in a folder of packages. Sets service_value to that file.
service_is_from_package() {
    service_get FragmentPath
    case $service_value in /lib/* | /usr/lib/*) ;; *) return 1 ;; esac
}

service_is_enabled_by_package() {
    [ "$service_known" = "$service_unit" ] && service_has UnitFileState=enabled NeedDaemonReload=no && service_is_from_package || return 1

    # A drop-in may name further targets.
    service_get DropInPaths
    [ -z "$service_value" ] || ! with_words "$service_value" grep -qs '^ *\[Install]'
}

# `systemctl enable` reports success even for a unit that cannot be enabled, so the result is checked.
service_enabled() {
    service_state=$(systemctl is-enabled -- "$service_unit" 2>/dev/null) || :
    [ "$service_state" != enabled ] || return 0
    # A unit that another one starts needs no symlink of its own.
    service_pulled=$(systemctl show --value -p WantedBy -p RequiredBy -p BoundBy -p UpheldBy -p TriggeredBy -- "$service_unit")
    [ -z "$service_pulled" ] || return 0
    case $service_state in
        static) fail "$service_unit has no [Install] section, so nothing starts it at boot" ;;
        *) fail "$service_unit is not enabled: systemctl is-enabled says $service_state, and no unit starts it at boot" ;;
    esac
}

# systemd reports a simple service as started before it has run any code, so the state is checked again a moment later.
service_up() {
    sleep 0.3 2>/dev/null || sleep 1
    service_state=$(systemctl show -p ActiveState -p SubState -p Job -- "$service_unit")
    case $service_state in
        # systemd restarts it with a unit that it depends on.
        *Job=[1-9]*) ;;
        *ActiveState=failed* | *SubState=auto-restart*) service_stopped_again started ;;
    esac
}

# service_was_started: the same for a service that is watched. It runs beside the later steps.
service_was_started() {
    [ ! -s "$suil_service-started" ] || service_up
}

# service_stopped_again started|reloaded [REASON]: fails with the last lines of service_unit.
service_stopped_again() {
    printf '%s\n' "$service_unit was $1 and has stopped again${2:-}. Its last log lines:" >&2
    service_evidence 10 >&2
    return 1
}

service_failed() {
    printf '%s\n' "systemctl $1 $service_unit failed: ${2%%?See \"systemctl status*}" >&2
    service_words
    case $2 in *'timeout was exceeded'*)
        service_limit=$(systemctl show -p TimeoutStartUSec -- "$service_unit" 2>/dev/null) || :
        printf '%s\n' "its limit for a start is ${service_limit#*=}: raise \`start_timeout\` in \`apps\`, or \`TimeoutStartSec\` in your own unit" >&2
        ;;
    esac
    return 1
}

# service_words: the messages about service_unit since service_begun.
service_words() {
    # systemd reports the invalid line of a unit file only when it reads the file.
    case $(systemctl show -p LoadState -- "$service_unit" 2>/dev/null) in
        *=bad-setting | *=error)
            service_begun=$(service_clock)
            systemctl daemon-reload || :
            journalctl --sync 2>/dev/null || :
            ;;
    esac
    service_evidence 20 | grep . >&2 || systemctl status --no-pager -l -n 0 -- "$service_unit" >&2 || :
}

# service_evidence NUMBER: the last lines of service_unit, and what the node knows about their cause.
service_evidence() {
    service_own=$(service_own_journal "$1")
    [ -z "$service_own" ] || printf '%s\n' "$service_own"
    service_journal "$1" | grep -vxF -e "${service_own:-.}" | grep -vE -e '^(Start|Stopp|Reload)(ing|ed) |^Failed to start |^Reload failed for ' \
        -e ": (Deactivated successfully|Consumed |Scheduled restart job|Failed with result 'exit-code')" | uniq

    # A server whose worker has crashed logs its own shutdown after the cause.
    service_journal 500 | grep -E '^[A-Za-z0-9_.]*(Error|Exception): ' | head -n 1 |
        grep -vxF -e "$(printf '%s\n' "$service_own" | tail -n 8)" | sed 's/^/first error in its log: /'

    { printf '%s\n' "$service_own" && service_journal 200; } | name_port_owners
    selinux_denials "$service_begun"
}

# service_own_journal NUMBER: the last lines of the program itself. If it ends quickly, the journal knows only its name.
service_own_journal() {
    ! openrc_is_here || return 0
    journalctl --sync >/dev/null 2>&1 || :
    journalctl --no-pager -q -o cat --since "$service_begun" "_SYSTEMD_UNIT=${service_unit%.service}.service" + \
        "SYSLOG_IDENTIFIER=${service_unit%.service}" 2>/dev/null | tail -n "$1" | uniq
}

# Reads a log, and names the programs that listen on the ports which it reports as taken.
name_port_owners() {
    for service_port in $(grep -i 'already in use\|address in use\|EADDRINUSE' | grep -oE '(:|[Pp]ort:? )[0-9]{1,5}' |
        tr -cd '0-9\n' | sort -un); do
        ss -Hlntup "sport = :$service_port" 2>/dev/null |
            sed -n "s/.*users:((\"\([^\"]*\)\",pid=\([0-9]*\).*/port $service_port is used by \1 (pid \2)/p" | sort -u
    done
}

# service_journal NUMBER: the last lines of service_unit since service_begun, without those about earlier failures.
service_journal() {
    if openrc_is_here; then
        openrc_journal "$1"
        return
    fi
    # With --since, the -n of systemd 252 keeps the first lines.
    journalctl --no-pager -q -o cat --since "$service_begun" -u "$service_unit" 2>/dev/null | tail -n "$1"
}

# Prints the time in seconds since 1970, with a fraction if `date` supports it, since an earlier failure may be in the
# same second.
service_clock() {
    service_now=$(date +%s.%N)
    case $service_now in *[!0-9.]* | *.) service_now=${service_now%%.*} ;; esac
    printf '@%s\n' "$service_now"
}

# Prints systemd's message if a condition in its unit file prevents service_unit from starting. ConditionResult is not
# enough: it is also `no` for units that were never started, and for those that have ended and are not needed.
service_condition() {
    service_journal 20 | grep 'ondition.*skipped\|[Ss]kipped.*ondition' | tail -n 1
}

# service_reports SECONDS UNIT…: tells suil why each of them is not running. Events more than SECONDS ago are ignored.
service_reports() {
    local service_begun service_unit service_unmet
    service_begun=@$(($(date +%s) - $1))
    shift
    for service_unit in "$@"; do
        service_unmet=$(service_condition) || :
        if [ -n "$service_unmet" ]; then
            suil_answer service_skipped "unit=$service_unit" "text=$service_unmet"
        else
            suil_answer service_ended "unit=$service_unit" "text=$(service_evidence 10)"
        fi
    done
}
