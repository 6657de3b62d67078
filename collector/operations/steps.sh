# shellcheck shell=sh disable=SC2154,SC2034
# (The session program sets and reads the variables.)
# Runs the steps of operations that suil has sent ahead: in order, each with an answer of its own, up to the first that
# fails. The file `halt` in the private folder ends them as well. suil creates it after Ctrl-C, a watch after a failure.

# suil_run_steps: runs the text of a job, which calls the functions below.
suil_run_steps() {
	suil_status=0
	suil_eval_steps
	[ "$suil_status" = 0 ] || [ ! -s "$suil_folder/managed" ] || managed_flush "$suil_folder" 2>/dev/null
	# The steps that were to share a reload of systemd may have ended early.
	[ ! -s "$suil_folder/reload-units" ] || finish_unit_reload </dev/null >/dev/null 2>&1
	eval "$suil_staged"
}

suil_eval_steps() {
	eval "$suil_text"
}

# suil_may_start: true if the next step may start. If the session was killed, its lock is void.
suil_may_start() {
	[ "$suil_status" = 0 ] && [ ! -e "$suil_folder/halt" ] && suil_process "$$" && [ "$suil_since" = "$suil_mine" ] || return 1
	case $suil_line in Z*) return 1 ;; esac
}

# suil_perform TOKEN BEFORE SCRIPT AFTER: runs one step under `set -eu`, and answers. The status `halt` is a success after
# which no step starts. Its stdout is kept in a file, so that a daemon that it starts does not hold the channel.
# A caller must not test its status: that would switch off `set -e`.
suil_perform() {
	printf '@@BEGIN %s\n' "$1"
	if [ -n "$suil_failed" ]; then
		suil_status=upload
		printf '@@ERR %s\n%s\n' "$1" "$suil_failed"
	elif [ -n "$suil_locked" ] && ! suil_owns; then
		suil_status=unlocked suil_by='an unknown run'
		{ IFS= read -r suil_by; } 2>/dev/null <"$suil_folder/unlocked"
		printf '@@ERR %s\n%s\n' "$1" "$suil_by"
	else
		(
			if [ -e "$suil_folder/stop" ] || [ ! -d "$suil_folder" ]; then exit 1; fi
			unset suil_nonce suil_token
			suil_before=$2 suil_text=$3 suil_after=$4
			set -eu --
			if [ -z "$suil_before$suil_after" ]; then
				eval "$suil_text"
			else
				eval "$suil_before"
				# In a subshell, because the script may call `exit`.
				(eval "$suil_text")
				eval "$suil_after"
			fi
		) </dev/null >"$suil_folder/out" 2>"$suil_folder/err"
		suil_status=$?
		if [ -s "$suil_folder/out" ]; then
			cat "$suil_folder/out"
			: >|"$suil_folder/out"
		fi
		suil_print_errors "$1"
		[ ! -s "$suil_folder/claims" ] || true >|"$suil_folder/claims"
	fi
	eval "$suil_staged"
	suil_staged=''
	exec 9<&-
	if [ "$suil_status" = 0 ] && [ -e "$suil_folder/halt" ]; then suil_status=halt; fi
	printf '@@END %s %s\n' "$1" "$suil_status"
}
