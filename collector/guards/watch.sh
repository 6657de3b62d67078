# shellcheck shell=sh
# Evaluated by the session program after the other guards: watches services and the network while later steps run. All
# state is in files of the private folder, since steps and watches are processes of their own.
#   kept-watch-ID    the network is watched for operation ID; lists the operations that a rollback of it takes back
#   kept-net-state   the network before the first of these operations
#   service-ID-…     the watch of a service; `-steps` has the same list until the service is proven or rolled back

# shellcheck disable=SC2154,SC2030,SC2031,SC2034 # of the session program and the other guards; subshells keep their own
: "$suil_folder"

# suil_watch_net ID STEPS: begins to watch the network. If it cannot be saved, it is not watched.
suil_watch_net() (
	set +eu
	if ! suil_watches_net && ! suil_net_same; then
		suil_save_net watch
		suil_net_state >|"$suil_folder/kept-net-state" || exit 0
	fi
	printf '%s\n' "$2" >|"$suil_folder/kept-watch-$1"
	exit 0
)

# suil_net_same: fails if the network differs from the watched state.
suil_net_same() {
	[ -f "$suil_folder/kept-net-state" ] && [ "$(suil_net_state)" = "$(cat -- "$suil_folder/kept-net-state")" ]
}

# suil_check_net ID goes-on|ends: right after operation ID. If the network has changed, no further step starts, and other
# operations that are still watched are not the cause.
suil_check_net() {
	[ -f "$suil_folder/kept-watch-$1" ] || return 0
	if suil_net_same; then
		[ "$2" = goes-on ] || rm -f -- "$suil_folder/kept-watch-$1"
		return 0
	fi
	true >|"$suil_folder/halt"
	for suil_file in "$suil_folder"/kept-watch-*; do
		[ "${suil_file##*-}" = "$1" ] || rm -f -- "$suil_file"
	done
}

# suil_end_net_watch ID: ends the watch if the network is the same. Otherwise no further step starts.
suil_end_net_watch() {
	[ -f "$suil_folder/kept-watch-$1" ] || return 0
	if suil_net_same; then rm -f -- "$suil_folder/kept-watch-$1"; else true >|"$suil_folder/halt"; fi
}

# suil_arm_watches: ends all watches of the network. If it has changed, prints their operations, and hands them to the
# access guard. Only for the session's own shell.
suil_arm_watches() {
	if suil_watches_net && ! suil_net_same; then
		for suil_step in $(for suil_file in "$suil_folder"/kept-watch-*; do echo "${suil_file##*-}"; done | sort -n); do
			echo "$suil_step"
			suil_steps="$suil_steps$(cat -- "$suil_folder/kept-watch-$suil_step") "
			[ -z "$suil_net" ] || continue
			suil_net="$suil_step "
			for suil_file in "$suil_folder"/kept-net-watch-*; do
				[ ! -f "$suil_file" ] || cp -- "$suil_file" "$suil_folder/kept-net-$suil_step-${suil_file##*/kept-net-watch-}"
			done
		done
		suil_armed=yes
	fi
	rm -f -- "$suil_folder"/kept-watch-* "$suil_folder/halt"
}

# suil_watch_service ID: watches the service of suil_service_told in the background. The process holds a named pipe open, so
# that suil_await_service notices its end without asking again and again.
suil_watch_service() {
	mkfifo -- "$suil_service-end"
	exec 7<>"$suil_service-end"
	(
		set +e
		service_was_started && suil_stays_up
		suil_status=$?
		echo "$suil_status" >"$suil_service-verdict"
		[ "$suil_status" = 0 ] || true >|"$suil_folder/halt"
		suil_end_net_watch "$1"
	) </dev/null >/dev/null 2>"$suil_service-said" 8<&- 9<&- &
	exec 7>&-
	suil_process "$!" || return 0
	printf '%s %s\n' "$!" "$suil_since" >"$suil_service-watcher"
}

# suil_await_service: waits for the end of the watch, and fails with its message if the service did not stay up.
suil_await_service() {
	if [ -e "$suil_folder/reload-units" ]; then systemctl daemon-reload && rm -f -- "$suil_folder/reload-units"; fi
	# Without a writer, the pipe could not be opened for reading.
	exec 7<>"$suil_service-end"
	exec 6<"$suil_service-end" 7>&-
	read -r _ <&6 || :
	exec 6<&-
	read -r suil_verdict 2>/dev/null <"$suil_service-verdict" || fail 'the process that watched the service was killed'
	[ "$suil_verdict" != 0 ] || { true >|"$suil_service-steps" && return; }
	cat -- "$suil_service-said" >&2
	exit 1
}

# suil_end_watches: at the end of the session. If suil has not ended it, a change of the network may be the reason.
suil_end_watches() {
	for suil_file in "$suil_folder"/service-*-watcher; do
		! suil_lives "$suil_file" || kill "$suil_pid"
	done
	[ -n "$suil_quit" ] || suil_arm_watches
}

# suil_has_open_services: true if a service has neither been proven nor rolled back. Sets suil_service to the first one.
suil_has_open_services() {
	for suil_service in "$suil_folder"/service-*-steps; do
		[ ! -s "$suil_service" ] || { suil_service=${suil_service%-steps} && return; }
	done
	return 1
}

# suil_finish_services: at the end of a session that suil has lost. The node watches the open services by itself, and rolls back
# each one that fails. The next session reports that.
suil_finish_services() {
	while suil_has_open_services; do
		read -r suil_unit suil_watch_time suil_line <"$suil_service-steps"
		true >|"$suil_service-steps"
		# The access guard has rolled it back.
		case ${suil_armed:+$suil_steps} in *" ${suil_service##*-} "*) continue ;; esac
		read -r suil_verdict <"$suil_service-verdict" || suil_verdict=''
		case $suil_verdict in
		0) continue ;;
		'') [ ! -f "$suil_service-told" ] || ! suil_watch_again "$suil_unit" 2>|"$suil_service-said" || continue ;;
		esac
		{
			[ ! -f "$suil_service-said" ] || cat -- "$suil_service-said"
			# shellcheck disable=SC2086 # numbers
			if { suil_take_back $suil_line >/dev/null; } 2>&1; then echo "the node has undone the changes that $suil_unit reads"; fi
		} >|"$suil_folder/err"
		echo "start $suil_unit" >|"$suil_folder/title"
		echo 1 >|"$suil_folder/ended"
		[ "$suil_own" != 0 ] || suil_ended=$suil_folder
	done
}
