# shellcheck shell=sh
# Changes services under OpenRC (Alpine). suil's functions call systemctl; on such a node, a function of this name
# gives the answers. So a service has the same checks and the same rollback under both.

# shellcheck disable=SC2154 # services/facts/openrc.sh and lib-system.sh set them
: "$openrc_root"

# openrc_systemctl VERB [OPTION…] [UNIT]: the verbs and properties that suil uses.
openrc_systemctl() {
    openrc_verb=$1 openrc_name='' openrc_wanted=' ' openrc_quiet=no
    shift
    while [ $# -gt 0 ]; do
        case $1 in
            -p)
                openrc_wanted="$openrc_wanted$2 "
                shift
                ;;
            -q) openrc_quiet=yes ;;
            -*) ;;
            *) openrc_name=${1%.service} ;;
        esac
        shift
    done
    case $openrc_verb in
        daemon-reload | reset-failed | unmask) ;;
        is-active)
            openrc_state "$openrc_name" || openrc_active=unknown
            [ "$openrc_quiet" = yes ] || printf '%s\n' "$openrc_active"
            [ "$openrc_active" = active ] || return 3
            ;;
        is-enabled)
            if [ -n "$(openrc_levels "$openrc_name")" ]; then echo enabled; else echo disabled && return 1; fi
            ;;
        show) openrc_show ;;
        status) rc-service "$openrc_name" status ;;
        enable) [ -n "$(openrc_levels "$openrc_name")" ] || rc-update add "$openrc_name" default ;;
        disable)
            openrc_list=$(openrc_levels "$openrc_name")
            # shellcheck disable=SC2086 # names of runlevels
            [ -z "$openrc_list" ] || rc-update del "$openrc_name" $openrc_list
            ;;
        start) openrc_start ;;
        stop) rc-service "$openrc_name" stop ;;
        restart) openrc_restart ;;
        reload-or-restart) openrc_reload ;;
        try-restart) ! openrc_runs || openrc_restart ;;
        try-reload-or-restart) ! openrc_runs || openrc_reload ;;
        *) fail "OpenRC cannot $openrc_verb a service" ;;
    esac
}

openrc_runs() {
    openrc_state "$openrc_name" && [ "$openrc_active" = active ]
}

# OpenRC does not start a service again whose process has ended by itself.
openrc_start() {
    openrc_state "$openrc_name" || :
    if [ "$openrc_active" = failed ]; then openrc_restart; else rc-service "$openrc_name" start; fi
}

openrc_restart() {
    openrc_state "$openrc_name" || :
    if [ "$openrc_active" = failed ]; then
        # Without a process, the script may fail to stop it.
        rc-service "$openrc_name" stop >/dev/null 2>&1 || rc-service "$openrc_name" zap
        rc-service "$openrc_name" start
    elif ! rc-service "$openrc_name" restart; then
        # The process may have ended in the meantime. Then there is nothing to stop.
        ! openrc_runs || return 1
        rc-service "$openrc_name" zap
        rc-service "$openrc_name" start
    fi
}

# Only some scripts can reload. The others restart, and a service without a process starts, as under systemd.
openrc_reload() {
    if ! openrc_runs; then
        openrc_start
    elif [ -n "$(openrc_restarts "$openrc_name")" ]; then
        # Its process ends again and again, and may be gone at any moment.
        openrc_restart
    elif openrc_has "$openrc_name" && grep -q '^[[:blank:]]*reload[[:blank:]]*()' "$openrc_file"; then
        rc-service "$openrc_name" reload || return 1
        # OpenRC removes the file when the service stops.
        mkdir -p "$openrc_root/run/openrc/options/$openrc_name"
        : >"$openrc_root/run/openrc/options/$openrc_name/suil_reloaded"
    else
        openrc_restart
    fi
}

# Prints the requested properties that OpenRC knows.
openrc_show() {
    for openrc_word in $openrc_wanted; do
        case $openrc_word in
            ActiveState)
                openrc_state "$openrc_name" || openrc_active=unknown
                printf '%s\n' "ActiveState=$openrc_active"
                ;;
            # The state is checked a moment after the start.
            Type) echo Type=simple ;;
            LoadState) if openrc_has "$openrc_name"; then echo LoadState=loaded; else echo LoadState=not-found; fi ;;
            UnitFileState) if [ -n "$(openrc_levels "$openrc_name")" ]; then echo UnitFileState=enabled; else echo UnitFileState=disabled; fi ;;
            NeedDaemonReload) echo NeedDaemonReload=no ;;
            NRestarts) printf '%s\n' "NRestarts=$(openrc_restarts "$openrc_name")" ;;
            MainPID) openrc_main ;;
        esac
    done
}

openrc_main() {
    openrc_file=$(cat "$openrc_root/run/openrc/options/$openrc_name/pidfile" 2>/dev/null) || return 0
    [ ! -r "$openrc_file" ] || printf '%s\n' "MainPID=$(head -n 1 "$openrc_file")"
}

# openrc_journal NUMBER: the last lines about service_unit in the system's log since service_begun.
openrc_journal() {
    [ -r "$openrc_root/var/log/messages" ] || return 0
    openrc_since=${service_begun#@}
    openrc_since=$(date -d "@${openrc_since%%.*}" +%m%d%H%M%S 2>/dev/null) || return 0
    tail -n 1000 "$openrc_root/var/log/messages" | awk -v since="$openrc_since" -v name="${service_unit%.service}" '
        {
            month = (index("JanFebMarAprMayJunJulAugSepOctNovDec", $1) + 2) / 3
            time = $3
            gsub(":", "", time)
            if (sprintf("%02d%02d%s", month, $2, time) >= since && index($0, name)) print
        }' | tail -n "$1"
}

# A program that outlives its session reads this before the functions for facts.
if [ ! -d /run/systemd/system ] && command -v rc-service >/dev/null 2>&1; then
    systemctl() { openrc_systemctl "$@"; }
fi
