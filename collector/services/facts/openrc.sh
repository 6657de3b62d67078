# shellcheck shell=sh
# The facts of services under OpenRC (Alpine), with the names and words that systemd uses.

# The root of the folders with scripts, runlevels and states. A test sets another one.
: "${openrc_root:=}"

# True if OpenRC manages the services of this node.
openrc_is_here() {
    [ ! -d /run/systemd/system ] && command -v rc-service >/dev/null 2>&1
}

# True if the service NAME has a script. OpenRC ignores one that nobody may execute.
openrc_has() {
    for openrc_file in "$openrc_root/etc/init.d/$1" "$openrc_root/usr/local/etc/init.d/$1"; do
        if [ -f "$openrc_file" ] && [ -x "$openrc_file" ]; then return 0; fi
    done
    return 1
}

# openrc_state NAME: sets openrc_active to the state of the service in systemd's words. Status 1: it is not known, and
# openrc_said is the answer of OpenRC.
openrc_state() {
    openrc_states=$openrc_root/run/openrc openrc_said=''
    if [ -L "$openrc_states/started/$1" ] || [ -L "$openrc_states/inactive/$1" ]; then
        # Only the script of the service can tell whether its process still runs.
        openrc_said=$(rc-service "$1" status 2>&1) && openrc_status=0 || openrc_status=$?
        case $openrc_status in
            0) if openrc_lost_child "$1"; then openrc_active=failed; else openrc_active=active; fi ;;
            4) openrc_active=deactivating ;;
            8 | 16) openrc_active=activating ;;
            # Stopped, crashed, or without its supervisor; 1 and 2 are the words of old scripts for a dead process.
            1 | 2 | 3 | 32 | 64) openrc_active=failed ;;
            *)
                openrc_said="\`rc-service $1 status\` ended with $openrc_status: $openrc_said"
                return 1
                ;;
        esac
    elif [ -L "$openrc_states/starting/$1" ]; then
        openrc_active=activating
    elif [ -L "$openrc_states/stopping/$1" ]; then
        openrc_active=deactivating
    elif [ -L "$openrc_states/failed/$1" ]; then
        openrc_active=failed
    else
        openrc_active=inactive
    fi
}

# openrc_levels NAME: prints the runlevels that start the service.
openrc_levels() {
    for openrc_file in "$openrc_root/etc/runlevels"/*/"$1"; do
        [ -L "$openrc_file" ] || continue
        openrc_file=${openrc_file%/*}
        [ "${openrc_file##*/}" = shutdown ] || printf '%s\n' "${openrc_file##*/}"
    done
}

# openrc_restarts NAME: prints how often supervise-daemon has restarted the process, if that was in the last minute.
openrc_restarts() {
    openrc_file=$openrc_root/run/openrc/options/$1/start_count
    [ -r "$openrc_file" ] && [ -z "$(find "$openrc_file" -mmin +1)" ] || return 0
    openrc_count=0
    read -r openrc_count <"$openrc_file" || :
    case $openrc_count in '' | 0 | *[!0-9]*) ;; *) printf '%s\n' "$openrc_count" ;; esac
}

# ID UNIT
facts_service_openrc() {
    while [ $# -ge 2 ]; do
        facts_id=$1 facts_name=${2%.service}
        shift 2
        if ! openrc_has "$facts_name"; then
            fact "$facts_id" manager=openrc load=not-found active=inactive
            continue
        fi
        if ! openrc_state "$facts_name"; then
            fact_unknown "$facts_id" "$openrc_said"
            continue
        fi
        facts_enabled=disabled
        [ -z "$(openrc_levels "$facts_name")" ] || facts_enabled=enabled
        facts_started='' facts_changed='' facts_restarts=''
        if [ "$openrc_active" = active ]; then
            facts_started=$(TZ=UTC stat -c %y "$openrc_root/run/openrc/started/$facts_name" 2>/dev/null) || facts_started=
            # OpenRC does not record a reload, so suil does.
            facts_changed=$(TZ=UTC stat -c %y "$openrc_root/run/openrc/options/$facts_name/suil_reloaded" 2>/dev/null) ||
                facts_changed=$facts_started
            facts_restarts=$(openrc_restarts "$facts_name")
            [ "${facts_restarts:-0}" -ge 2 ] || facts_restarts=
        fi
        fact "$facts_id" manager=openrc load=loaded "active=$openrc_active" "enabled=$facts_enabled" need_reload=no \
            "started_at=$facts_started" "changed_at=$facts_changed" ${facts_restarts:+"restarts=$facts_restarts"}
    done
}

# openrc_lost_child NAME: true if the supervised process has ended, and supervise-daemon has not noticed it.
openrc_lost_child() {
    openrc_child=$(cat "$openrc_root/run/openrc/options/$1/child_pid" 2>/dev/null) &&
        grep -qs '^State:.Z' "/proc/$openrc_child/status"
}
