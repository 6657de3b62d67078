# shellcheck shell=sh disable=SC2154
# (common/facts.sh sets the shared variables.)
# The facts of services, of the age of their files, and of cron.

# service_has_exited_cleanly UNIT: true if its last exit was successful. Once it runs again, only its log knows that. The ids are
# systemd's messages about the success and the failure of a unit.
service_has_exited_cleanly() {
    set -- "$1" MESSAGE_ID=7ad2d189f7e94e70a38c781354912448 MESSAGE_ID=d9b373ed55a64feb8242e02dbe79a49c
    journalctl -q -b -n 1 -o export "UNIT=$1" "$2" "$3" 2>/dev/null </dev/null | grep -qx "$2"
}

# print_process_age PID: in seconds, or 0 if it is gone. The starts of processes share a clock, which a container's /proc/uptime may not.
print_process_age() (
    { read -r age_own </proc/self/stat && read -r age_other <"/proc/$1/stat"; } 2>/dev/null || { echo 0 && exit; }
    # shellcheck disable=SC2086 # numbers
    set -- ${age_own##*) } && age_own=${20} && set -- ${age_other##*) }
    printf '%s\n' "$(((age_own - ${20}) / 100))"
)

# ID UNIT: the state of the unit, with one call of systemctl for all of them. If that fails, each unit is requested
# separately, because one invalid name spoils the whole answer.
facts_service() {
    if openrc_is_here; then
        facts_service_openrc "$@"
        return
    elif ! command -v systemctl >/dev/null 2>&1; then
        facts_none 'needs systemctl or rc-service: only systemd and OpenRC are supported' 1 "$@"
        return
    elif [ $# -gt 100 ]; then
        facts_in_batches facts_service 100 "$@"
        return
    fi
    facts_second "$@"
    facts_properties=Id,Type,RemainAfterExit,LoadState,ActiveState,SubState,Result,UnitFileState,NeedDaemonReload,ActiveEnterTimestamp,MainPID,NRestarts,StateChangeTimestamp,SourcePath,WantedBy,RequiredBy,BoundBy,UpheldBy,TriggeredBy
    set -f
    # systemd before version 248 has no microseconds.
    # shellcheck disable=SC2086
    facts_rest=$(TZ=UTC systemctl show --timestamp=us -p "$facts_properties" -- $facts_names 2>/dev/null) ||
        facts_rest=$(TZ=UTC systemctl show -p "$facts_properties" -- $facts_names 2>&1) || {
        set +f
        if [ $# -le 2 ]; then
            facts_none "$facts_rest" 1 "$@"
            return
        fi
        while [ $# -ge 2 ]; do
            (facts_service "$1" "$2")
            shift 2
        done
        return
    }
    set +f
    while [ $# -ge 2 ]; do
        facts_id=$1
        shift 2
        facts_block=${facts_rest%%"$facts_newline$facts_newline"*}
        facts_rest=${facts_rest#"$facts_block"}
        facts_rest=${facts_rest#"$facts_newline$facts_newline"}
        facts_unit='' facts_type='' facts_remains='' facts_load='' facts_active='' facts_sub='' facts_enabled=''
        facts_need='' facts_started='' facts_changed='' facts_by='' facts_restarts=0 facts_pid=0 facts_source='' facts_result=''
        facts_ifs=$IFS
        IFS=$facts_newline
        set -f
        for facts_line in $facts_block; do
            facts_value=${facts_line#*=}
            case $facts_line in
                Id=*) facts_unit=$facts_value ;;
                Type=*) facts_type=$facts_value ;;
                RemainAfterExit=*) facts_remains=$facts_value ;;
                LoadState=*) facts_load=$facts_value ;;
                ActiveState=*) facts_active=$facts_value ;;
                SubState=*) facts_sub=$facts_value ;;
                Result=*) facts_result=$facts_value ;;
                UnitFileState=*) facts_enabled=$facts_value ;;
                NeedDaemonReload=*) facts_need=$facts_value ;;
                ActiveEnterTimestamp=*) facts_started=$facts_value ;;
                MainPID=*) facts_pid=$facts_value ;;
                NRestarts=[1-9]*) facts_restarts=$facts_value ;;
                StateChangeTimestamp=*) facts_changed=$facts_value ;;
                SourcePath=*) facts_source=$facts_value ;;
                *By=?*) facts_by="$facts_by${facts_by:+ }$facts_value" ;;
            esac
        done
        set +f
        IFS=$facts_ifs
        if [ -z "$facts_load" ]; then
            fact_unknown "$facts_id" "systemctl show printed nothing about it"
            continue
        fi
        # `systemctl disable` removes the links of an init script, although its unit is generated.
        case "$facts_enabled $facts_source $facts_by " in "generated /etc/"*init.d/*".target "*) facts_enabled=enabled ;; esac
        # Some packages mask their units when they are removed, and unmask them when they return.
        facts_masker=''
        [ "$facts_load" != masked ] || [ ! -e "/var/lib/systemd/deb-systemd-helper-masked/$facts_unit" ] || facts_masker=package
        facts_socket=''
        case "$facts_unit $facts_by " in 'ssh.service'*' ssh.socket '*)
            [ ! -L /etc/systemd/system/sockets.target.wants/ssh.socket ] || facts_socket=ssh.socket
            ;;
        esac
        # A worker may end successfully after some jobs, and systemd then starts the next one.
        case $facts_sub:$facts_result in auto-restart*:success) facts_sub=resting ;; esac
        # It has crashed several times, the last time less than a minute ago, or it is about to try again.
        case $facts_active:$facts_pid in *activating:*) ;; *:0) facts_restarts=0 ;; esac
        if [ "$facts_restarts" -lt 2 ] || [ "$(print_process_age "$facts_pid")" -ge 60 ]; then facts_restarts=''; fi
        if [ -n "$facts_restarts" ] && service_has_exited_cleanly "$facts_unit"; then facts_restarts=''; fi
        fact "$facts_id" "unit=$facts_unit" "type=$facts_type" "remains=$facts_remains" "load=$facts_load" \
            "active=$facts_active" "sub=$facts_sub" "enabled=$facts_enabled" "need_reload=$facts_need" \
            "started_at=$facts_started" "changed_at=$facts_changed" "pulled_by=$facts_by" \
            ${facts_restarts:+"restarts=$facts_restarts"} ${facts_socket:+"socket=$facts_socket"} ${facts_masker:+"masked_by=$facts_masker"}
    done
}

# PATH…: sets `facts_word` to the newest of itself and these.
facts_take_newest() {
    for facts_value; do
        # shellcheck disable=SC3013 # known to dash, bash and busybox
        if [ "$facts_value" -nt "$facts_word" ]; then facts_word=$facts_value; fi
    done
}

# ID PATH: when the file was last written; for `FOLDER/*` and a folder with drop-ins, the newest time of the folder and
# its files. One call of stat handles all; missing answers are requested separately.
facts_mtime() {
    if [ $# -gt 100 ]; then
        facts_in_batches facts_mtime 100 "$@"
        return
    fi
    facts_at=0 facts_words=''
    for facts_word; do
        shift
        case $facts_word in
            /etc/systemd/system/*.d) facts_take_newest "$facts_word"/*.conf ;;
            */\*)
                facts_word=${facts_word%\*}
                facts_take_newest "$facts_word"*
                ;;
        esac
        set -- "$@" "$facts_word"
    done
    for facts_word; do
        facts_at=$((facts_at + 1))
        if [ "$((facts_at % 2))" = 0 ] && [ -e "$facts_word" ] && ! facts_is_folder_link "$facts_word"; then
            facts_words="$facts_words \"\${$facts_at}\""
        fi
    done
    facts_rest=''
    [ -z "$facts_words" ] || eval "facts_rest=\$(TZ=UTC stat -L -c '%y %n' --$facts_words 2>/dev/null)"
    while [ $# -ge 2 ]; do
        facts_line=${facts_rest%%"$facts_newline"*}
        if [ ! -e "$2" ]; then
            fact "$1" state=absent
        elif facts_is_folder_link "$2" && facts_value=$(TZ=UTC stat -c %y -- "$2"); then
            fact "$1" state=present "at=$facts_value"
        elif [ -n "$facts_line" ] && [ "${facts_line%" $2"}" != "$facts_line" ]; then
            fact "$1" state=present "at=${facts_line%" $2"}"
            facts_rest=${facts_rest#"$facts_line"}
            facts_rest=${facts_rest#"$facts_newline"}
        elif facts_value=$(TZ=UTC stat -L -c %y -- "$2" 2>&1); then
            fact "$1" state=present "at=$facts_value"
        else
            fact_unknown "$1" "$facts_value"
        fi
        shift 2
    done
}

# Such a link has its own time, since the folder's time changes with each file in it.
facts_is_folder_link() {
    [ -L "$1" ] && [ -d "$1" ]
}

# ID -: whether the node has a program that reads /etc/cron.d: a daemon, or systemd-cron.
facts_cron_daemon() {
    facts_value=missing
    for facts_file in /usr/sbin/cron /usr/sbin/crond /usr/bin/crond /lib/systemd/system-generators/systemd-crontab-generator; do
        if [ -e "$facts_file" ] || [ -L "$facts_file" ]; then facts_value=present; fi
    done
    facts_found=$(cron_find_fault)
    while [ $# -ge 2 ]; do
        fact "$1" "daemon=$facts_value" "fault=$facts_found"
        shift 2
    done
}

# Says so if systemd knows a daemon of cron, and none runs and starts at boot.
cron_find_fault() {
    [ -d /run/systemd/system ] || return 0
    systemctl show -p Id -p LoadState -p ActiveState -p UnitFileState cron.service crond.service cronie.service cron.target | awk -v RS= '
        /LoadState=not-found/ { next }
        /ActiveState=active/ && !/UnitFileState=(disabled|masked|enabled-runtime)/ { is_on = 1 }
        match($0, /Id=[^\n]*/) { fault = "`" substr($0, RSTART + 3, RLENGTH - 3) "` " (/ActiveState=active/ ? "does not start at boot" : "does not run") }
        END { if (fault != "" && !is_on) print fault }'
}
