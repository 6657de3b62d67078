# shellcheck shell=sh
# Evaluated by the session program, after guards/access.sh, before the first operation that changes files of a service. The
# earlier state is saved in a folder for each operation. The whole configuration of a running service is checked before
# the service reads it. If the check or the service fails, this run's changes are undone.

# shellcheck disable=SC2154,SC2030,SC2031,SC2034 # of the session program and guards/access.sh; subshells keep their own
: "$suil_folder"

# suil sets them for each operation: the beginning of the paths of its files, and the seconds of its watch.
suil_service=$suil_folder/service suil_watch_time=3

# suil_keep_change ID PATH [through]: saves the state of PATH before operation ID changes it; with `through`, also the
# target of a symlink there. If that is not possible, the operation still runs, but cannot be undone later.
suil_keep_change() (
	set +eu
	suil_folder=$suil_folder/change-$1 suil_restore='' suil_kept=0 suil_step=0
	# An earlier attempt to write several files together has saved it.
	[ ! -e "$suil_folder-why" ] || exit 0
	{
		{ { [ ! -e "$2" ] && [ ! -L "$2" ]; } || mkdir -- "$suil_folder"; } && suil_keep_entry "$2" &&
			if [ "${3:-}" = through ] && [ -L "$2" ]; then suil_end=$(end_of_links "$2") && suil_keep_entry "$suil_end"; fi &&
			printf '%s\n' "$suil_restore" >"$suil_folder-restore"
	} 2>"$suil_folder-why" || rm -f -- "$suil_folder"/kept-* "$suil_folder-restore"
	exit 0
)

# suil_keep_commit ID FOLDER: saves the commit of a checkout. A new one stays, since no service has run with it.
suil_keep_commit() (
	set +eu
	suil_line=:
	if suil_words=$(read_commit "$2" 2>/dev/null); then
		suil_line="(return_to_commit $(suil_quote "$2") $(suil_quote "$suil_words")) || suil_bad=1"
	fi
	printf '%s\n' "$suil_line" >"$suil_folder/change-$1-restore"
)

# suil_keep_entry PATH: saves a file, a symlink, or that the path does not exist. The private folder may be in memory.
suil_keep_entry() {
	if [ ! -L "$1" ] && [ -e "$1" ]; then
		[ -f "$1" ] || refuse "$1 is not a regular file" || return 1
		[ "$(stat -c %s -- "$1")" -le 10485760 ] || refuse "$1 is larger than 10 MiB" || return 1
	fi
	suil_keep_path "$1" "$(suil_quote "$1")"
}

# suil_keep_service UNIT reload|restart|new: saves the state of the service before the operation; `new`: the unit did
# not exist before this run.
suil_keep_service() (
	set +eu
	suil_again='' suil_units=' ' suil_step=0
	if [ "$2" = new ]; then
		printf '%s\n' "$1" >"$suil_service-new"
		suil_keep_conflicts "$1"
	else
		suil_keep_unit "$1"
	fi
	case $2$suil_again in
	# A reload is not enough for a process that was started with the new files.
	restart*reload-or-restart*) suil_again=${suil_again%%reload-or-restart*}restart${suil_again#*reload-or-restart} ;;
	restart*stop*) suil_again="${suil_again}systemctl reset-failed -- $1 2>/dev/null" ;;
	esac
	printf '%s\n' "$suil_again" >"$suil_service-before"
)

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

# suil_service_told UNIT reload|restart|new: records that the service may have read the new files.
suil_service_told() {
	printf '%s\n' "$1" >"$suil_service-told"
	: >"$suil_service-started"
	service_unit=$1 service_begun=$(service_clock) suil_told=started
	service_know "$1"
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
	read -r suil_until _ </proc/uptime || return 0
	suil_get_second ActiveEnterTimestampMonotonic
	[ "$((${suil_until%%.*} - suil_second))" -ge 60 ] || [ "$suil_watched" -gt 30 ] || suil_watched=30
}

# suil_get_second PROPERTY: sets suil_second to this time of the unit in full seconds.
suil_get_second() {
	service_get "$1"
	case $service_value in '' | *[!0-9]*) suil_second=0 ;; *) suil_second=$((service_value / 1000000)) ;; esac
}

# suil_see_workers: records the processes of nginx and its last fatal error. They show whether it accepts the new
# configuration: `nginx -t` opens no port, and `systemctl reload` succeeds even if nginx then refuses it.
suil_see_workers() {
	service_get MainPID
	suil_main=${service_value:-0}
	read -r suil_name 2>/dev/null <"/proc/$suil_main/comm" || return 0
	case $suil_name in nginx | angie) ;; *) return 0 ;; esac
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

# suil_reads_again: fails if nginx continues with its earlier configuration after a reload.
suil_reads_again() {
	[ -n "$suil_workers" ] || return 0
	for suil_wait in 0 2 4 8 15; do
		sleep "$suil_wait"
		# A later operation, such as a package, has restarted it.
		[ -d "/proc/$suil_main" ] || return 0
		for suil_worker in $(suil_list_workers); do
			case " $suil_workers " in *" $suil_worker "*) ;; *) return 0 ;; esac
		done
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
			echo "it has port $suil_port open itself, for another address: run \`systemctl stop $service_unit\` on the node, and apply again"
	done
}

# suil_time_since_start: prints how long ago the service was started, in hundredths of a second; 0 after a reload.
suil_time_since_start() {
	if read -r suil_from _ <"$suil_service-started"; then
		read -r suil_until _ </proc/uptime
		echo $(((${suil_until%.*} - ${suil_from%.*}) * 100 + 1${suil_until#*.} - 1${suil_from#*.}))
	else
		echo 0
	fi
}

# suil_stays_up: fails if the service exits, or systemd restarts it, within its watch time after a start or reload. If it had
# ended by itself before, it is watched for longer.
suil_stays_up() {
	need systemctl || return 0
	# A new login proves sshd. If systemd listens for it, its own process may end, and the next login starts another one.
	case ${service_unit%.service} in ssh | sshd) return 0 ;; esac
	suil_wait=0 suil_delays=0 suil_entered='' suil_left=$((suil_watched * 100 - $(suil_time_since_start)))
	while [ -n "$suil_wait" ]; do
		sleep "$suil_wait" 2>/dev/null || sleep 1
		suil_wait=1
		[ "$suil_left" -ge 100 ] || suil_wait=0.$((suil_left / 10))9
		[ "$suil_left" -gt 0 ] || suil_wait=''
		suil_left=$((suil_left - 100))
		service_known=''
		service_know "$service_unit"
		# A later operation restarts a unit that this one depends on. The watch begins again after that.
		if suil_is_restarted_with_other && [ "$suil_delays" -lt 300 ]; then
			suil_delays=$((suil_delays + 1)) suil_wait=1 suil_left=$((suil_watched * 100))
			continue
		fi
		case $service_shown in
		*ActiveState=failed* | *SubState=auto-restart*) suil_why='' ;;
		*ActiveState=inactive*)
			suil_why=$(service_condition) || :
			if [ -n "$suil_why" ]; then
				# systemd does not report this as an error. It matters only for a service that was running before.
				[ "$suil_was_up" = yes ] || return 0
				refuse "$service_unit ran before and was not started again: $suil_why"
				return 1
			fi
			# The service has finished its work.
			! service_has Type=oneshot || return 0
			suil_why=', without an error; if it exits after its work, its unit needs Type=oneshot'
			;;
		*)
			service_get NRestarts
			[ "${service_value:-0}" -gt "$suil_restarts" ] || continue
			suil_why=', and systemd restarted it'
			! openrc_is_here || suil_why=', and OpenRC restarted it'
			;;
		esac
		service_stopped_again "$suil_told" "$suil_why"
		return 1
	done
	suil_reads_again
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

# suil_reads_earlier_files UNIT SCRIPT: repeats the operation of a service whose files were restored for another one.
suil_reads_earlier_files() (
	service_known='' suil_service=$suil_service-other
	suil_service_told "$1" restart
	(
		set -eu
		eval "$2"
	)
	suil_status=$?
	{ [ "$suil_status" = 0 ] && suil_stays_up; } || fail "$1 reads the restored files as well, and does not keep running with them"
)

# suil_runs_again: restores the earlier state of the service. Fails if it ran before and does not stay up now.
suil_runs_again() {
	suil_lines=$(cat -- "$suil_service-before")
	read -r suil_unit <"$suil_service-told"
	eval "$suil_lines"
	case $suil_lines in *restart*) ;; *) return 0 ;; esac
	service_known=''
	suil_service_told "$suil_unit" restart
	suil_stays_up || refuse "$suil_unit does not keep running with its earlier files either"
}

# suil_has_saved ID…: fails with the reason if the files of one of these operations were not saved.
suil_has_saved() {
	for suil_id; do
		[ ! -f "$suil_folder/change-$suil_id-restore" ] || continue
		cat -- "$suil_folder/change-$suil_id-why" >&2
		return 1
	done
}

# suil_restore_files ID…
suil_restore_files() (
	suil_bad=0
	for suil_id; do
		(
			suil_folder=$suil_folder/change-$suil_id
			# shellcheck disable=SC1090
			. "$suil_folder-restore"
			exit "$suil_bad"
		) || suil_bad=1
	done
	exit "$suil_bad"
)

# suil_take_back ID…: undoes the changes of these operations, the last one first, and then restores the service. Prints
# `told` if the service had read the new files. Status 2: a part was not saved, so nothing was undone.
suil_take_back() (
	set +eu
	suil_has_saved "$@" || exit 2
	suil_bad=0
	# Before its unit file is removed, since the symlinks that enable it would stay otherwise.
	if read -r suil_unit 2>/dev/null <"$suil_service-new"; then
		echo told
		# systemd cannot stop a unit whose file it refused.
		systemctl stop -- "$suil_unit" || ! systemctl is-active -q -- "$suil_unit" || suil_bad=1
		case $(systemctl is-enabled -- "$suil_unit" 2>/dev/null) in
		# The service of a quadlet disappears with its file.
		generated | transient) ;;
		*) systemctl disable -- "$suil_unit" 2>&1 || suil_bad=1 ;;
		esac
	fi
	suil_restore_files "$@" || suil_bad=1
	! need systemctl || systemctl daemon-reload || suil_bad=1
	if [ -f "$suil_service-new" ]; then
		# shellcheck disable=SC1090
		. "$suil_service-before"
	elif [ -f "$suil_service-told" ]; then
		echo told
		suil_runs_again || suil_bad=1
	fi
	exit "$suil_bad"
)
