# shellcheck shell=sh
# Evaluated by the session program, after guards/access.sh, before the first operation of a service. The whole configuration
# of a running service is checked before the service reads it. If the check or the service fails, this run's changes are undone.

# shellcheck disable=SC2154,SC2030,SC2031,SC2034 # of the session program and guards/access.sh; subshells keep their own
: "$suil_folder"

# suil sets them for each operation: the beginning of the paths of its files, and the seconds of its watch.
suil_service=$suil_folder/service suil_watch_time=3

# suil_check_service UNIT: checks the whole configuration with the service's own tool. Without a running service, a
# start cannot break anything, and requirements of the check may be missing: host keys, a folder in /run.
suil_check_service() {
	service_know "$1"
	service_is_active || return 0
	suil_unit=${1%.service}
	case $suil_unit in
	ssh | sshd) suil_judge sshd -t ;;
	nginx) suil_judge nginx -t ;;
	apache2 | httpd) suil_judge apachectl configtest ;;
	php*-fpm)
		suil_unit=${suil_unit#php}
		suil_judge "php-fpm${suil_unit%-fpm}" -t
		;;
	nftables)
		for suil_file in /etc/sysconfig/nftables.conf /etc/nftables.conf; do
			[ -f "$suil_file" ] || continue
			suil_judge nft -c -f "$suil_file"
			return
		done
		;;
	esac
}

# suil_judge COMMAND…: fails with the output of COMMAND if that fails. A missing tool is ignored.
suil_judge() {
	need "$1" || return 0
	suil_words=$("$@" 2>&1 </dev/null) || refuse "\`$*\` refuses the configuration:
$suil_words"
}

# suil_service_told UNIT reload|restart: records that the service may have read the new files.
suil_service_told() {
	printf '%s\n' "$1" >"$suil_service-told"
	: >"$suil_service-started"
	service_unit=$1 service_begun=$(service_clock) suil_told=started
	service_know "$1"
	unit_find_name "$1"
	[ -z "${journal_step:-}" ] || journal_record told "$unit_name" "$2"
	service_get NRestarts
	suil_restarts=${service_value:-0} suil_was_up=no suil_watched=$suil_watch_time suil_workers=''
	! service_is_active || suil_was_up=yes
	case $2$suil_was_up in
	reloadyes) suil_see_workers ;;
	reload*) ;;
	*yes) [ "$suil_restarts" -lt 2 ] || suil_see_loop ;;
	*) suil_see_last_life ;;
	esac
	# A manual start resets the counter.
	if [ "$2" = reload ]; then suil_told=reloaded; else suil_restarts=0; fi
}

# suil_skip_needless_watch [UNCONFIGURED]: after suil_service_told. A pause proves nothing more about a timer, or about a oneshot
# unit, whose start waits for its end. With UNCONFIGURED, the data says nothing about the settings of the service.
suil_skip_needless_watch() {
	# The state may describe an earlier unit file. The units that restart along with this one may be daemons.
	[ "$suil_watched" = "$suil_watch_time" ] && service_has LoadState=loaded NeedDaemonReload=no ConsistsOf= BoundBy= || return 0

	if [ "${service_unit##*.}" = timer ] || service_has Type=oneshot || { [ $# != 0 ] && suil_is_as_packaged; }; then suil_watched=0; fi
}

# suil_is_as_packaged: true if the unit has not failed, and it and the configuration files of its package are the package's own.
suil_is_as_packaged() {
	service_has Result=success DropInPaths= && service_is_from_package || return 1

	if need dpkg-query; then
		suil_package=$(dpkg-query -S -- "*${service_value#/usr}" 2>/dev/null) || return 1
		# shellcheck disable=SC2016 # dpkg-query replaces it
		suil_words=$(dpkg-query -W -f '${Conffiles}\n' -- "${suil_package%%: *}" 2>/dev/null) || return 1
		[ -z "$suil_words" ] || printf '%s\n' "$suil_words" | awk 'NF == 2 { print $2 "  " $1 }' | md5sum -c --status
	else
		rpm -V --configfiles -f -- "$service_value"
	fi >/dev/null 2>&1
}

# suil_see_last_life: a service that ended by itself is watched for longer than its last run took, up to 30 seconds.
suil_see_last_life() {
	service_has SubState=auto-restart || ! service_has Result=success || return 0
	suil_get_second ActiveEnterTimestampMonotonic
	suil_from=$suil_second
	suil_get_second ActiveExitTimestampMonotonic
	suil_watched=$((suil_second - suil_from + 2))
	if [ "$suil_watched" -lt "$suil_watch_time" ] || [ "$suil_watched" -gt 30 ]; then suil_watched=$suil_watch_time; fi
}

# suil_see_loop: detects a service that ended several times, the last time less than a minute ago.
suil_see_loop() {
	service_get MainPID
	[ "$(print_process_age "${service_value:-0}")" -ge 60 ] || [ "$suil_watched" -gt 30 ] || suil_watched=30
}

# suil_get_second PROPERTY: sets suil_second to this time of the unit in full seconds.
suil_get_second() {
	service_get "$1"
	case $service_value in '' | *[!0-9]*) suil_second=0 ;; *) suil_second=$((service_value / 1000000)) ;; esac
}

# suil_see_workers: records the processes of nginx or HAProxy, and the last fatal error. They show whether it accepts the new
# configuration: `nginx -t` opens no port, and `systemctl reload` succeeds even if nginx then refuses it.
suil_see_workers() {
	service_get MainPID
	suil_main=${service_value:-0}
	read -r suil_name 2>/dev/null <"/proc/$suil_main/comm" || return 0
	case $suil_name in nginx | angie | haproxy) ;; *) return 0 ;; esac
	suil_workers=$(suil_list_workers) suil_log=$(suil_fatal_errors)
}

suil_list_workers() {
	cat -- "/proc/$suil_main/task/$suil_main/children" 2>/dev/null || :
}

suil_fatal_errors() {
	for suil_file in "/proc/$suil_main/fd"/*; do
		suil_file=$(readlink -- "$suil_file") || continue
		[ ! -f "$suil_file" ] || tail -n 1000 -- "$suil_file" | grep -F "[emerg] $suil_main#"
	done | sort -u | tail -n 3
}

# suil_reads_again: fails if the service continues with its earlier configuration after a reload.
suil_reads_again() {
	[ -n "$suil_workers" ] || return 0
	for suil_wait in 0 2 4 8 15; do
		sleep "$suil_wait"
		# A later operation, such as a package, has restarted it.
		[ -d "/proc/$suil_main" ] || return 0
		for suil_worker in $(suil_list_workers); do
			case " $suil_workers " in *" $suil_worker "*) ;; *) return 0 ;; esac
		done
		case $(service_journal 20) in *'Loading failure'*)
			suil_words=$(service_evidence 10)
			break
			;;
		esac
		suil_words=$(suil_fatal_errors)
		[ "$suil_words" = "$suil_log" ] || break
	done
	refuse "$service_unit was reloaded, but it rejects the new configuration and keeps running with the earlier one:
$(printf '%s\n' "$suil_words" && suil_explain_own_port && selinux_denials "$service_begun")"
}

# A reload cannot open a port for all addresses while nginx has it open for one, or the reverse.
suil_explain_own_port() {
	for suil_port in $(printf '%s\n' "$suil_words" | sed -n 's/.*bind() to .*:\([0-9]*\) failed (98.*/\1/p' | sort -u); do
		! ss -Hltnp "sport = :$suil_port" 2>/dev/null | grep -qF "pid=$suil_main," ||
			printf '%s\n' "it already listens on port $suil_port at a different address: run \`systemctl stop $service_unit\` on the node, and apply again"
	done
}

# suil_find_time_left: sets suil_left to the rest of the watch, in hundredths of a second. It began at the start of the service,
# and begins now after a reload.
suil_find_time_left() {
	suil_left=$((suil_watched * 100))
	read -r suil_from _ <"$suil_service-started" || return 0
	read -r suil_until _ </proc/uptime
	suil_left=$((suil_left - (${suil_until%.*} - ${suil_from%.*}) * 100 - 1${suil_until#*.} + 1${suil_from#*.}))
}

# suil_choose_wait HUNDREDTHS: sets suil_wait to an argument of sleep for this time, up to a second.
suil_choose_wait() {
	suil_wait=1
	[ "$1" -ge 100 ] || suil_wait=0.$(($1 / 10))9
	[ "$1" -gt 0 ] || suil_wait=0
}

# suil_needs_watch: false if the service was not started, and for sshd, which a new login proves. If systemd listens for sshd, its
# own process may end, and the next login starts another one.
suil_needs_watch() {
	case ${service_unit%.service} in ssh | sshd) return 1 ;; esac
	need systemctl && [ -f "$suil_service-told" ]
}

# suil_await_workers: ends the watch of a reload at its proof: the same master has new workers, and they survive a moment.
suil_await_workers() {
	suil_candidate=''
	while [ "$suil_left" -gt 0 ] && [ -d "/proc/$suil_main" ]; do
		read -r suil_children 2>/dev/null <"/proc/$suil_main/task/$suil_main/children" || :
		for suil_worker in ${suil_children:-}; do
			[ "$suil_worker" != "$suil_candidate" ] || { suil_left=0 && return; }
		done
		for suil_worker in ${suil_children:-}; do
			case " $suil_workers " in *" $suil_worker "*) ;; *) suil_candidate=$suil_worker ;; esac
		done

		# nginx tells its old workers to stop after 0.1 s. Until then, they would answer the health checks.
		if [ -n "$suil_candidate" ]; then suil_pause=15; else suil_pause=05; fi
		sleep "0.$suil_pause" 2>/dev/null || return 0
		suil_left=$((suil_left - ${suil_pause#0}))
	done
}

# suil_stays_up: fails if the service exits, or systemd restarts it, within its watch time after a start or reload. If it had
# ended by itself before, it is watched for longer.
suil_stays_up() {
	suil_needs_watch || return 0
	suil_wait=0 suil_delays=0 suil_entered=''
	suil_find_time_left
	[ -z "$suil_workers" ] || suil_await_workers
	while :; do
		sleep "$suil_wait" 2>/dev/null || sleep 1
		service_show "$service_unit"
		suil_judge_state
		case $suil_state in
		failed) return 1 ;;
		ended) return 0 ;;
		restarting) suil_left=$((suil_watched * 100 + 100)) ;;
		esac
		[ "$suil_left" -gt 0 ] || break
		suil_choose_wait "$suil_left"
		suil_left=$((suil_left - 100))
	done
	suil_reads_again
}

# suil_gets_ready SECONDS TEST: fails if the service stops before TEST succeeds, or if that takes longer than SECONDS.
suil_gets_ready() {
	[ -f "$suil_service-told" ] || return 0
	read -r suil_until _ </proc/uptime
	suil_end=$((${suil_until%.*} + $1)) suil_pause=5 suil_delays=0 suil_entered=''
	while :; do
		try_probe "$2" 7>&- && suil_is_ready=yes || suil_is_ready=no
		# The state comes second, since another program may have answered the probe.
		service_show "$service_unit"
		suil_judge_state
		case $suil_state:$suil_is_ready in
		failed:*) return 1 ;;
		up:yes | ended:yes) break ;;
		ended:no) service_has Type=oneshot || return 0 ;;
		esac
		read -r suil_until _ </proc/uptime
		if [ "${suil_until%.*}" -gt "$suil_end" ]; then
			printf '%s\n' "$service_unit is not ready after $1 s${wait_said:+: ${wait_said##*"$lib_newline"}}. Its last log lines:" >&2
			service_evidence 10 >&2
			return 1
		fi
		suil_choose_wait "$suil_pause"
		sleep "$suil_wait" 2>/dev/null || sleep 1
		suil_pause=$((suil_pause < 100 ? suil_pause + 10 : 100))
	done
	suil_reads_again
}

# suil_judge_state: sets suil_state by service_shown: `up`, `restarting` with a unit that it depends on, `ended` as it should, or
# `failed`. Prints the reason of a failure.
suil_judge_state() {
	suil_state=failed
	if suil_is_restarted_with_other; then
		# The other unit may start slowly, or crash in a loop. The watch waits for 300 readings, and a restart counts as 30.
		if [ "$suil_from" = "$suil_entered" ]; then suil_delays=$((suil_delays + 1)); else suil_delays=$((suil_delays + 30)); fi
		[ "$suil_delays" -gt 300 ] || { suil_state=restarting && return; }
		if [ "$suil_from" != "$suil_entered" ]; then
			service_stopped_again "$suil_told" ', because a unit that it depends on keeps restarting' || :
			return 0
		fi
	fi
	case $service_shown in
	*ActiveState=failed* | *SubState=auto-restart*) suil_why='' ;;
	*ActiveState=inactive*)
		suil_why=$(service_condition) || :
		if [ -n "$suil_why" ]; then
			# systemd does not report this as an error. It matters only for a service that was running before.
			if [ "$suil_was_up" = yes ]; then
				printf '%s\n' "$service_unit ran before and was not started again: $suil_why" >&2
			else
				suil_state=ended
			fi
			return 0
		fi
		# The service has finished its work.
		if service_has Type=oneshot; then suil_state=ended && return; fi
		suil_why=', without an error; if it exits after its work, its unit needs Type=oneshot'
		;;
	*)
		service_get NRestarts
		[ "${service_value:-0}" -gt "$suil_restarts" ] || { suil_state=up && return; }
		suil_why=', and systemd restarted it'
		! openrc_is_here || suil_why=', and OpenRC restarted it'
		;;
	esac
	service_stopped_again "$suil_told" "$suil_why" || :
}

# suil_is_restarted_with_other: true if systemd has a job for the service, or has started it again since the last call, and
# not because the service has ended.
suil_is_restarted_with_other() {
	service_get NRestarts
	[ "${service_value:-0}" -le "$suil_restarts" ] && ! service_has SubState=auto-restart || return 1
	service_get ActiveEnterTimestampMonotonic
	suil_from=${suil_entered:-$service_value} suil_entered=$service_value
	case $service_shown in *"${lib_newline}Job="[1-9]*) ;; *) [ "$suil_from" != "$suil_entered" ] && service_is_active ;; esac
}

# suil_take_back ID…: rolls these operations back, and watches the services that have read the earlier files again. Answers as
# journal_take_back does.
suil_take_back() (
	set +eu
	journal_take_back "$@"
	suil_bad=$?
	for suil_step; do rm -f -- "$suil_folder/service-$suil_step-steps"; done
	set --
	for suil_unit in $(printf '%s\n' "$journal_words" | sed -n 's/^told //p'); do
		{ suil_watch_again "$suil_unit" || refuse "$suil_unit also fails with its previous configuration"; } 2>"$suil_folder/again-$suil_unit" &
		set -- "$@" "$! $suil_unit"
	done
	for suil_unit; do
		wait "${suil_unit%% *}" || { cat -- "$suil_folder/again-${suil_unit#* }" >&2 && suil_bad=1; }
	done
	exit "$suil_bad"
)

# suil_start_again UNIT…: starts units that ran before the run, and waits for their watch time. suil then reads whether they run.
suil_start_again() {
	systemctl reset-failed -- "$@" 2>/dev/null
	systemctl restart -- "$@" || return
	for suil_unit; do suil_watch_again "$suil_unit" & done
	wait
}

# suil_watch_again UNIT [SINCE]: fails if a unit that was started a moment ago does not stay up.
suil_watch_again() (
	service_known='' suil_service=$suil_folder/again-$1 journal_step=''
	suil_service_told "$1" restart
	service_get NRestarts
	suil_restarts=${service_value:-0} suil_watched=$suil_watch_time service_begun=${2:-$service_begun}
	suil_stays_up
)
