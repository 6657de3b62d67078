# shellcheck shell=sh
# The session program: runs on a node during a whole run, as root if needed. It reads requests from stdin, answers on
# stdout, and removes its files at the end.
#
# Written before this text by suil: suil_nonce, suil_name (of the private folder) and suil_early (the text of a first
# job, or nothing).
# A request is a line `VERB SIZE TOKEN` and SIZE bytes of text. The text's last line is `#TOKEN`, so that a text that was
# cut off never runs. A short text has the SIZE `-`, and a line end after that line.
#   job  runs the steps of operations, each with an answer of its own (see operations/steps.sh)
#   ask  runs the text, stdout straight into the answer
#   do   evaluates the text in the session's own shell: uploads, the lock
#   halt lets the running job start no further step
#   skip ends what the running job has started, but not the job; kill ends the job; quit ends the session
#   ping tells the session that the control side is still there; TOKEN names the answer that it waits for, `-` for none
# An answer is `@@BEGIN TOKEN`, stdout, `@@ERR TOKEN`, stderr, `@@END TOKEN STATUS`. The nonce in every token
# distinguishes answers from the output of shells and daemons. A step that waits writes the reason into the file `notice`,
# and the next ping is answered with `@@NOTICE NONCE REASON`.

# shellcheck disable=SC2154 # written before this text
: "$suil_nonce" "$suil_name" "$lib_newline"

LC_ALL=C
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
export LC_ALL PATH
unset LANGUAGE ENV BASH_ENV CDPATH GREP_OPTIONS TAR_OPTIONS POSIXLY_CORRECT
umask 022
cd / || exit 0

suil_shell=${1:-unknown}
suil_login=${2:-unknown}
suil_connection=${3:-}
# Stands for no private folder: nothing can exist below this path.
suil_none=/dev/null/none
suil_folder=$suil_none
suil_staged=
suil_locked=
suil_job=
suil_begun=
suil_asked=
suil_watch=
suil_failed=
suil_armed=
suil_quit=
suil_taken=
suil_unfinished=
suil_ended=
managed_notes=
journal_marker=

# Ends the session, after the end of input, a signal or an error.
suil_leave() {
	trap '' HUP INT TERM PIPE
	trap - EXIT
	# This comes first: the next session may begin at once, and must see that this one has ended.
	! suil_lives "$suil_folder/work" || true >"$suil_folder/left"
	if need suil_has_open_services && suil_has_open_services; then
		[ -s "$suil_folder/title" ] || echo 'the watch of a service' >"$suil_folder/title"
		true >"$suil_folder/left"
	fi
	! suil_runs || suil_stop
	[ -z "$suil_watch" ] || kill "$suil_watch" 2>/dev/null
	! need suil_end_watches || suil_end_watches </dev/null >/dev/null 2>&1
	suil_finish_work
	# The connection was lost before operations that may have cut it were proven.
	if [ -n "$suil_armed" ]; then
		if (suil_undo) </dev/null >/dev/null 2>&1; then suil_line=back; else suil_line=not; fi
		# The next session reports this, and removes the folder.
		rm -f -- "$suil_folder"/kept-*
		[ "$suil_own" != 0 ] || ! printf '%s\n' "$suil_line" >"$suil_folder/taken" || suil_ended=$suil_folder
	fi
	! need suil_finish_services || suil_finish_services </dev/null >/dev/null 2>&1
	! need finish_unit_reload || finish_unit_reload </dev/null >/dev/null 2>&1
	suil_unstage
	managed_recover "$suil_folder" 2>/dev/null
	[ "$suil_own" != 0 ] || managed_keep_unsaved "$suil_folder" 2>/dev/null
	if [ -n "${journal_own:-}" ]; then
		[ -e "$journal_own/closed" ] || journal_close </dev/null >/dev/null
		for suil_old in "/var/lib/suil-attributes-$$"-*; do [ ! -d "$suil_old" ] || rm -rf -- "$suil_old"; done
		[ "$suil_folder" != "$suil_ended" ] || rm -rf -- "$journal_own"
	elif [ -n "${journal_marker:-}" ] && suil_owns; then
		# The run has ended before its first operation.
		journal_mark reverted
	fi
	suil_owns || suil_locked=
	if [ ! -d "$suil_folder" ] || [ "$suil_folder" = "$suil_ended" ]; then suil_folder=''; fi
	[ -z "${managed_notes:-}$suil_locked$suil_folder" ] ||
		rm -rf -- ${managed_notes:+"$managed_notes"} ${suil_locked:+"$suil_locked"} ${suil_folder:+"$suil_folder"}
	exit 0
}

# Removes what a job has staged, if the job was killed.
suil_unstage() {
	eval "$suil_staged"
	# shellcheck disable=SC1091
	[ ! -s "$suil_folder/staged" ] || . "$suil_folder/staged"
}

# Waits for work that outlives its session (see packages/outlive.sh). Until it ends, nothing is undone and no lock is
# released. The folder is kept, so that the next session can report the result.
suil_finish_work() {
	suil_lives "$suil_folder/work" || [ -e "$suil_folder/ended" ] || return 0
	# The channel can be closed in the meantime.
	exec </dev/null >/dev/null 2>&1
	while suil_lives "$suil_folder/work"; do sleep 1; done
	[ "$suil_own" = 0 ] || return 0
	rm -f -- "$suil_folder/program" "$suil_folder/out"
	# The next session removes the rest. The folder must not look like that of a running session.
	eval "$suil_staged"
	suil_staged=
	suil_ended=$suil_folder
}

# suil_take SIZE: copies exactly SIZE bytes from stdin to stdout.
suil_take() {
	[ "$1" -gt 0 ] || return 0
	if [ "$1" -le 65536 ]; then
		dd bs="$1" count=1 iflag=fullblock 2>/dev/null || dd bs=1 count="$1" 2>/dev/null
		return
	fi
	suil_left=$1
	while [ "$suil_left" -gt 65536 ]; do
		suil_part=$((suil_left / 65536))
		[ "$suil_part" -le 16 ] || suil_part=16
		dd bs=65536 count="$suil_part" iflag=fullblock 2>/dev/null || {
			dd bs=1 count="$suil_left" 2>/dev/null
			return
		}
		suil_left=$((suil_left - suil_part * 65536))
		# No ping arrives before the end of an upload, so a slow one counts as a sign of life.
		[ -z "$suil_watch" ] || true >|"$suil_folder/alive"
	done
	suil_take "$suil_left"
}

# suil_read_lines: reads the text of a short request into suil_text, without a process. Fails if it was cut off.
suil_read_lines() {
	while IFS= read -r suil_line; do
		[ "$suil_line" != "#$suil_token" ] || return 0
		suil_text=$suil_text$suil_line$lib_newline
	done
	return 1
}

# suil_process PID: sets suil_parent and suil_since, the start time, which distinguishes a process from a later one with
# the same number.
suil_process() {
	suil_parent='' suil_since=''
	{ IFS= read -r suil_line <"/proc/$1/stat"; } 2>/dev/null || return 1
	suil_line=${suil_line##*) }
	# shellcheck disable=SC2086 # the fields are numbers and one letter
	set -- $suil_line
	[ $# -ge 20 ] || return 1
	suil_parent=$2
	shift 19
	suil_since=$1
}

# Sets suil_mine to the start time of this shell.
suil_know_self() {
	suil_process "$$"
	suil_mine=${suil_since:-0}
}

# suil_runs: true while the job is running. A later process with its number does not count.
suil_runs() {
	[ -n "$suil_job" ] && suil_process "$suil_job" || return 1
	# The first job has no start time. Until it ends, this shell has no other child process.
	[ "$suil_since" = "$suil_begun" ] || { [ -z "$suil_begun" ] && [ "$suil_parent" = "$$" ]; } || return 1
	case $suil_line in Z*) return 1 ;; esac
}

# suil_below PID: sets suil_found to the child processes of PID at all levels, suil_near to its direct ones, and
# suil_ages to the number and start time of every process. Work that outlives its session is left out.
suil_below() {
	suil_pairs='' suil_found=' ' suil_near=' ' suil_ages=' ' suil_spared=
	! suil_lives "$suil_folder/work" || suil_spared=$suil_pid
	for suil_at in /proc/[0-9]*; do
		suil_pid=${suil_at#/proc/}
		[ "$suil_pid" != "$suil_spared" ] || continue
		suil_process "$suil_pid" || continue
		suil_pairs="$suil_pairs $suil_pid:$suil_parent"
		suil_ages="$suil_ages$suil_pid:$suil_since "
	done
	suil_more=yes
	while [ -n "$suil_more" ]; do
		suil_more=
		for suil_pair in $suil_pairs; do
			suil_pid=${suil_pair%:*} suil_parent=${suil_pair#*:}
			case $suil_found in *" $suil_pid "*) continue ;; esac
			if [ "$suil_parent" = "$1" ]; then
				suil_near="$suil_near$suil_pid "
			else
				case $suil_found in *" $suil_parent "*) ;; *) continue ;; esac
			fi
			suil_found="$suil_found$suil_pid "
			suil_more=yes
		done
	done
}

# suil_stop: terminates the job and its child processes. The job comes first, or it would report their end as a result. A
# step that begins too late to be found sees the file `stop`.
suil_stop() {
	true 2>/dev/null >|"$suil_folder/stop"
	suil_below "$suil_job"
	suil_terminate "$suil_job $suil_found"
}

# suil_skip: terminates the current step of the job. The job's inner shell continues with the next step. It is paused
# until then, because the last output of the old step would arrive in the answer of the next one.
# shellcheck disable=SC2086 # lists of numbers
suil_skip() {
	suil_below "$suil_job"
	suil_list=$suil_found
	for suil_pid in $suil_near; do
		suil_list="${suil_list%%" $suil_pid "*} ${suil_list#*" $suil_pid "}"
	done
	kill -STOP $suil_near 2>/dev/null
	suil_terminate "$suil_list"
	kill -CONT $suil_near 2>/dev/null
}

# suil_terminate PIDS: sends SIGTERM to processes that suil_below has found, then SIGKILL, and waits for their end.
# shellcheck disable=SC2086 # lists of numbers
suil_terminate() {
	kill -TERM $1 2>/dev/null
	for suil_wait in 0.1 0.3 0.6 1 1 kill 0.1 0.9; do
		suil_alive=
		for suil_pid in $1; do
			suil_process "$suil_pid" || continue
			case $suil_line in Z*) continue ;; esac
			case $suil_ages in *" $suil_pid:$suil_since "*) suil_alive="$suil_alive $suil_pid" ;; esac
		done
		[ -n "$suil_alive" ] || return 0
		if [ "$suil_wait" = kill ]; then
			kill -KILL $suil_alive 2>/dev/null
		else
			sleep "$suil_wait" 2>/dev/null || sleep 1
		fi
	done
	return 0
}

# suil_start VERB TOKEN TEXT: runs a job in the background, so that the end of input is noticed at once.
suil_start() {
	[ ! -e "$suil_folder/stop" ] || rm -f -- "$suil_folder/stop"
	suil_errors=$suil_folder/err
	[ "$suil_folder" != "$suil_none" ] || suil_errors=/dev/null
	(
		printf '@@BEGIN %s\n' "$2"
		suil_token=$2 suil_text=$3
		if [ "$1" = job ]; then
			suil_run_steps
		else
			(
				unset suil_nonce suil_token
				eval "$suil_text"
			) </dev/null 2>"$suil_errors"
			suil_status=$?
			suil_print_errors "$suil_token"
		fi
		printf '@@END %s %s\n' "$suil_token" "$suil_status"
	) &
	suil_job=$! suil_asked=$2
	# An upload: the job works on the open file.
	exec 9<&-
	suil_failed=
	suil_begun=
	[ "$suil_folder" != "$suil_none" ] || return 0
	suil_process "$suil_job" && printf '%s %s\n' "$suil_job" "$suil_since" >"$suil_folder/job"
	suil_begun=$suil_since
}

# suil_print_errors TOKEN: the second part of an answer. The shell itself empties the file, which is removed with the folder.
suil_print_errors() {
	printf '@@ERR %s\n' "$1"
	[ -s "$suil_folder/err" ] || return 0
	tail -c 65536 "$suil_folder/err"
	: >|"$suil_folder/err"
}

# Clears the uploads of the last job, which has removed their remains.
suil_fresh() {
	suil_staged=
	suil_failed=
	[ ! -s "$suil_folder/staged" ] || : >|"$suil_folder/staged"
}

# suil_receive SIZE SHA256 PATH QUOTED [FORMAT]: reads an upload from stdin, or takes what printf makes of FORMAT. The next
# step reports errors. QUOTED is PATH, quoted for sh.
# shellcheck disable=SC2059
suil_receive() {
	suil_staged="$suil_staged
[ ! -e $4 ] || rm -f -- $4"
	case $3 in
	"$suil_folder"/*) ;;
	*) printf '[ ! -e %s ] || rm -f -- %s\n' "$4" "$4" >>"$suil_folder/staged" ;;
	esac
	if ! { go_beside "$3" && stage_file "$entry"; } 2>|"$suil_folder/said"; then
		[ $# = 5 ] || suil_take "$1" >/dev/null
		suil_failed="cannot store an upload: $(cat "$suil_folder/said")"
		[ -e "${3%/*}/" ] || suil_failed="cannot store an upload: ${3%/*} is missing or closed; declare that \`directory\` first"
	elif [ $# = 4 ]; then
		# The second cat reads the rest if the disk is full, so that the next request is found.
		suil_words=$( (
			suil_take "$1" | { cat >&9 || {
				cat >/dev/null
				exit 1
			}; }
		) 2>&1) || suil_failed="cannot store an upload: $suil_words"
	elif ! printf -- "$5" >&9 2>/dev/null; then
		# The printf of dash does not name the reason.
		suil_failed="cannot store an upload: $({ printf -- "$5" 2>/dev/null | cat >&9; } 2>&1)"
	fi
	cd /
	[ -z "$suil_failed" ] || return 0
	echo yes >|"$suil_folder/busy"
	suil_sum=$(sha256sum </proc/self/fd/9 2>&1) || suil_failed="needs sha256sum: $suil_sum"
	: >|"$suil_folder/busy"
	if [ -z "$suil_failed" ] && [ "${suil_sum%% *}" != "$2" ]; then
		suil_failed="an upload of $1 bytes arrived damaged: expected sha256 $2, found ${suil_sum%% *}"
	fi
}

# One job reads all facts. suil_open and suil_shut TOKEN STATUS mark its inner answers, and `said` contains stderr.
suil_open() {
	printf '@@BEGIN %s\n' "$1"
}

suil_shut() {
	printf '@@ERR %s\n' "$1"
	[ ! -s "$suil_folder/said" ] || tail -c 65536 "$suil_folder/said"
	printf '@@END %s %s\n' "$1" "$2"
}

# suil_keep NAME TEXT: writes a file in the private folder.
suil_keep() {
	printf '%s\n' "$2" >"$suil_folder/$1"
}

# suil_collect TOKEN FILE TEXT CONFIG INTERPRETER…: runs a module's own collector, with its config as stdin.
suil_collect() {
	suil_mark=$1 suil_file=$2
	suil_keep "$2" "$3"
	suil_keep config "$4"
	shift 4
	suil_open "$suil_mark"
	"$@" "$suil_folder/$suil_file" <"$suil_folder/config" 2>"$suil_folder/said"
	suil_shut "$suil_mark" "$?"
}

# Creates the private folder in the first writable place, or ends the session. Files in it are never executed.
suil_settle() {
	[ "$suil_folder" = "$suil_none" ] || return 0
	# Creating the folder changes the time that shows whether another run has locked the node.
	# shellcheck disable=SC3013 # dash, bash and busybox know -nt
	[ -z "$suil_read" ] || ! [ "${suil_place%/*}" -nt "/proc/$$/fd/8" ] || suil_read=old
	exec 8<&-
	suil_know_self
	suil_tried=
	# A folder in /run/user is removed at the last logout of its user, and root after sudo has none of its own.
	if [ "$suil_own" = 0 ]; then set --; else set -- "/run/user/$suil_own" "${XDG_RUNTIME_DIR:-/run}"; fi
	for suil_base in "$@" /run /var/lib /dev/shm /tmp /var/tmp; do
		suil_tried="$suil_tried $suil_base"
		[ -w "$suil_base" ] || continue
		mkdir -m 700 "$suil_base/suil-$suil_name" 2>/dev/null || continue
		suil_folder=$suil_base/suil-$suil_name
		if { printf '%s %s\n' "$$" "$suil_mine" >"$suil_folder/owner"; } 2>/dev/null; then
			[ -z "$suil_read" ] || : >"$suil_folder/read"
			[ "$suil_read" != old ] || touch -t 200001010000 "$suil_folder/read"
			return 0
		fi
		rm -rf -- "$suil_folder"
		suil_folder=$suil_none
	done
	printf '@@FATAL %s cannot create a private folder, tried:%s\n' "$suil_nonce" "$suil_tried"
	exit 0
}

# suil_lock TOKEN WHO: locks the node, or prints the holder of the lock. Prints `others` if another run may have changed
# the node since this session read its facts. The lock is a folder, because creating one is atomic. Its file `owner`
# contains the number and start time of the process, then WHO, then the private folder of the session.
suil_lock() {
	suil_open "$1"
	suil_others=
	if suil_hold "$2"; then
		[ -z "$suil_others" ] || echo others
		suil_guard 100
		suil_shut "$1" 0
	else
		printf '%s\n' "$suil_who"
		suil_shut "$1" 1
	fi
}

# suil_locus: sets suil_place to the path of the node's lock; empty if other users have taken all possible paths.
suil_locus() {
	suil_place=/run/suil.lock
	[ "$suil_own" != 0 ] || [ ! -w /run ] || return 0
	# The lock of root is for the whole node, that of another user only for this user.
	for suil_base in "${XDG_RUNTIME_DIR:-/run/user/$suil_own}" "/run/user/$suil_own"; do
		suil_place=$suil_base/suil-$suil_own.lock
		! suil_mine_alone "$suil_base" || [ ! -w "$suil_base" ] || return 0
	done
	# Every user can create a folder in the other places, so only a user's own folder counts as a lock. An existing one
	# comes first.
	set -- "/tmp/suil-$suil_own.lock" "/var/tmp/suil-$suil_own.lock"
	# Several nodes may share a home folder.
	! suil_mine_alone "${HOME:-/}" || set -- "$@" "$HOME/.suil-$(uname -n).lock"
	for suil_place; do
		! suil_mine_alone "$suil_place" || return 0
	done
	for suil_place; do
		[ -e "$suil_place" ] || [ -L "$suil_place" ] || [ ! -w "${suil_place%/*}" ] || return 0
	done
	suil_place=
}

# suil_mine_alone PATH: true for a folder, not a symlink, that belongs to the user of the session.
suil_mine_alone() {
	# shellcheck disable=SC3067 # dash, bash and busybox know -O
	[ -d "$1" ] && [ ! -L "$1" ] && [ -O "$1" ]
}

# suil_owns: true while this session has the lock, which may be removed by another user.
suil_owns() {
	suil_line=
	{ IFS= read -r suil_line; } 2>/dev/null <"$suil_locked/owner"
	[ "$suil_line" = "$$ $suil_mine" ]
}

# suil_claim WHO: creates the lock, unless it exists.
suil_claim() {
	# Every version of suil creates and removes its lock in this folder. busybox compares whole seconds.
	# shellcheck disable=SC3013 # dash, bash and busybox know -nt
	! [ "${suil_place%/*}" -nt "$suil_folder/read" ] || suil_others=yes
	mkdir -m 700 "$suil_place" 2>/dev/null || return 1
	suil_locked=$suil_place
	{ printf '%s %s\n%s\n%s\n' "$$" "$suil_mine" "$1" "$suil_folder" >"$suil_place/owner"; } 2>/dev/null && return 0
	# A lock without a holder must not exist, since it could not be recognised as abandoned.
	rm -rf -- "$suil_place"
	suil_locked=
	return 1
}

suil_hold() {
	[ -z "$suil_locked" ] || return 0
	for suil_wait in 1 1 0; do
		# Another user may have taken the path in the meantime.
		suil_locus
		if [ -z "$suil_place" ]; then
			suil_who="other users of the node, who created /tmp/suil-$suil_own.lock and all other lock folders"
			return 1
		fi
		! suil_claim "$1" || return 0
		# No run holds a file.
		# shellcheck disable=SC3067 # dash, bash and busybox know -O
		if [ -f "$suil_place" ] && [ ! -L "$suil_place" ] && [ -O "$suil_place" ]; then rm -f -- "$suil_place"; fi
		suil_mine_alone "$suil_place" || continue
		suil_pid='' suil_then='' suil_who='an unknown run' suil_at=
		{ read -r suil_pid suil_then && IFS= read -r suil_who && IFS= read -r suil_at; } 2>/dev/null <"$suil_place/owner"
		if [ -n "$suil_pid" ] && suil_process "$suil_pid" && [ "$suil_since" = "$suil_then" ]; then
			return 1
		fi
		# The session was killed, and its package tool is still running.
		if [ -n "$suil_at" ] && (suil_lives "$suil_at/work"); then return 1; fi
		# A holder that is just writing its name gets a second; a lock of an ended holder is void.
		if [ -n "$suil_pid" ] || [ "$suil_wait" = 0 ]; then
			suil_break "$suil_pid $suil_then" || return 1
		else
			sleep 1
		fi
	done
	suil_claim "$1"
}

# suil_break OWNER: removes the lock of OWNER. If another session has taken it in the meantime, the lock is restored.
suil_break() {
	mv "$suil_place" "$suil_folder/lock" 2>/dev/null || return 0
	suil_pid='' suil_then=''
	{ read -r suil_pid suil_then; } 2>/dev/null <"$suil_folder/lock/owner"
	if [ "$suil_pid $suil_then" != "$1" ] && mv "$suil_folder/lock" "$suil_place" 2>/dev/null; then
		return 1
	fi
	rm -rf -- "$suil_folder/lock"
}

# suil_guard SECONDS: ends a session that changes its node and has received nothing for this time: the connection is
# lost, and sshd may not notice that for hours. While the network is watched (guards/watch.sh), 30 seconds are enough.
suil_guard() {
	[ -z "$suil_watch" ] || [ "$suil_patience" != "$1" ] || return 0
	[ -z "$suil_watch" ] || kill "$suil_watch" 2>/dev/null
	suil_patience=$1
	(
		suil_nap='' suil_silent=0 suil_wait=$((suil_patience < 10 ? suil_patience : 10))
		trap 'kill $suil_nap 2>/dev/null; exit 0' TERM
		while [ -d "$suil_folder" ]; do
			if [ -e "$suil_folder/alive" ] || [ -s "$suil_folder/busy" ]; then suil_silent=0; fi
			[ "$suil_silent" -lt "$suil_patience" ] || break
			if [ "$suil_silent" -ge 30 ] && suil_watches_net; then break; fi
			[ ! -e "$suil_folder/alive" ] || rm -f -- "$suil_folder/alive"
			sleep "$suil_wait" &
			suil_nap=$!
			wait "$suil_nap"
			suil_silent=$((suil_silent + suil_wait))
		done
		suil_process $$ && [ "$suil_since" = "$suil_mine" ] || exit 0
		kill -TERM $$
		# If an upload hangs, the shell ends only after the process that reads its input.
		suil_below $$
		for suil_pid in $suil_found; do
			read -r suil_line <"/proc/$suil_pid/comm" && [ "$suil_line" = dd ] && kill -KILL "$suil_pid"
		done
	) </dev/null >/dev/null 2>&1 &
	suil_watch=$!
}

# suil_watches_net: true if an operation may have changed the network, and no login has shown that it is harmless.
suil_watches_net() {
	set -- "$suil_folder"/kept-watch-*
	[ -e "$1" ]
}

# suil_lives FILE: true if the process is running whose number and start time are in the first line of FILE.
suil_lives() {
	suil_pid='' suil_then=''
	{ read -r suil_pid suil_then; } 2>/dev/null <"$1"
	[ -n "$suil_pid" ] && suil_process "$suil_pid" && [ "$suil_since" = "$suil_then" ]
}

# Removes the remains of killed sessions, only in places where other users cannot create a folder.
suil_sweep() {
	managed_replay_notes 2>/dev/null
	[ "$suil_own" = 0 ] || return 0
	for suil_old in /run/suil-* /run/user/0/suil-* /var/lib/suil-*; do
		# The file is empty while its session is creating the folder.
		[ -s "$suil_old/owner" ] || continue
		suil_line=
		! { IFS= read -r suil_line; } 2>/dev/null <"$suil_old/title" || suil_line=${suil_line:-work}
		if suil_lives "$suil_old/owner"; then
			# A session notices with a short delay that its suil was killed.
			if [ ! -e "$suil_old/left" ] && suil_lives "$suil_old/work"; then sleep 1; fi
			[ ! -e "$suil_old/left" ] || suil_unfinished=$suil_line
			continue
		fi
		if suil_lives "$suil_old/work"; then
			suil_unfinished=$suil_line
			continue
		fi
		# The job of a killed session may still be running, with its uploads.
		if suil_lives "$suil_old/job"; then continue; fi
		if { read -r suil_status; } 2>/dev/null <"$suil_old/ended"; then
			suil_taken="${suil_taken}ended $suil_status $suil_line
"
			[ "$suil_status" = 0 ] || suil_taken="$suil_taken$(tail -n 12 "$suil_old/err" | sed 's/^/said /')
"
		fi
		if { IFS= read -r suil_line; } 2>/dev/null <"$suil_old/taken"; then
			suil_taken="${suil_taken}taken $suil_line ${suil_old##*/suil-}
"
		fi
		# shellcheck disable=SC1091
		[ ! -f "$suil_old/staged" ] || . "$suil_old/staged"
		managed_recover "$suil_old" 2>/dev/null
		[ -s "$suil_old/managed" ] || rm -rf -- "$suil_old"
	done
}

# suil_await_work: waits for the work of ended sessions, and prints the results.
suil_await_work() {
	suil_taken=
	while
		suil_unfinished=
		suil_sweep
		[ -n "$suil_unfinished" ]
	do sleep 1; done
	printf '%s' "$suil_taken"
}

# Prints the architecture, the list of processors, and the memory in KiB, each if the node says it. The files need no
# process, but kernels before 6.1 have no file for the architecture.
# Prints `container yes` if systemd, Docker, Podman or LXC has left its mark of a container.
suil_hardware() {
	for suil_line in /run/systemd/container /.dockerenv /run/.containerenv /dev/.lxc-boot-id /dev/.lxc; do
		[ ! -e "$suil_line" ] || printf 'container yes\n'
	done
	{ read -r suil_line </proc/sys/kernel/arch; } 2>/dev/null || suil_line=$(uname -m) || return 0
	printf 'architecture %s\n' "$suil_line"
	{ read -r suil_line </sys/devices/system/cpu/online && printf 'cpus %s\n' "$suil_line"; } 2>/dev/null
	{ read -r _ suil_line _ </proc/meminfo && printf 'memory %s\n' "$suil_line"; } 2>/dev/null
}

# Prints a text that identifies the running machine. Clones share /etc/machine-id and host keys, so these do not.
# Containers may share the id of the boot, but differ in their name or in the start time of their first process.
suil_identify() {
	{ read -r suil_boot </proc/sys/kernel/random/boot_id && read -r suil_host </proc/sys/kernel/hostname; } 2>/dev/null || return 0
	suil_process 1
	printf 'machine %s %s %s\n' "$suil_boot" "$suil_since" "$suil_host"
}

# Prints the raw material for the names, addresses and virtualisation of the node. Only `ip` is a process, and no name
# server is asked. The kernel lists the default routes first.
suil_describe_node() {
	read -r suil_host </proc/sys/kernel/hostname && printf 'hostname %s\n' "$suil_host"
	suil_at=0
	while [ "$suil_at" -lt 100 ] && read -r suil_line; do
		# Each line with a full name: its letters may have another case than the host name.
		case $suil_line in [!#]*[[:blank:]]*.*) printf 'hosts %s\n' "$suil_line" ;; esac
		suil_at=$((suil_at + 1))
	done </etc/hosts
	for suil_file in /etc/debian_version /run/systemd/container /.dockerenv /run/.containerenv /sys/hypervisor/type \
		/sys/class/dmi/id/sys_vendor /sys/class/dmi/id/product_name /sys/devices/system/clocksource/clocksource0/available_clocksource \
		/etc/ssh/ssh_host_*_key.pub; do
		[ -r "$suil_file" ] || continue
		read -r suil_line <"$suil_file"
		printf '%s %s\n' "${suil_file##*/}" "$suil_line"
	done
	# The kernel only searches its routes, and sends nothing. Ansible asks for the same addresses.
	set -- 'addr show up scope global' 'route get 8.8.8.8' 'route get 2404:6800:400a:800::1012'
	suil_line=$(
		exec ip -o -force -batch - <<END
$1
$2
$3
END
	)
	if [ -n "$suil_line" ]; then
		printf '%s\n' "$suil_line"
	else
		# The ip of BusyBox takes one command at a time.
		# shellcheck disable=SC2086 # the words of a command
		for suil_line; do ip -o $suil_line; done
	fi
	return 0
}

if [ "$suil_shell" = --work ]; then
	suil_know_self
	suil_folder=$suil_login
	shift 2
	do_work "$@"
fi
trap suil_leave EXIT
trap 'exit 0' HUP INT TERM PIPE
# shellcheck disable=SC2034,SC2154 # `p` is what this text was read into, and `outlive` needs it
suil_program=$p
unset p
own_ids
# shellcheck disable=SC2154 # common/base.sh sets it
suil_own=$own_uid
suil_read=
case $suil_early in
'' | *suil_keep* | *suil_collect*) suil_settle ;;
*)
	# Facts need no folder, and creating it takes as long as reading some of them. The time of this pipe stands for that
	# of the file `read`. Without text, bash would use /dev/null instead.
	suil_read=new
	exec 8<<END
now
END
	;;
esac
suil_sweep

printf '@@BEGIN %s.0\n' "$suil_nonce"
printf 'acts-as %s\nuser %s\nshell %s\n%s' "$suil_own" "$suil_login" "$suil_shell" "$suil_taken"
suil_locus
if [ -n "$suil_place" ] && suil_mine_alone "$suil_place" && suil_lives "$suil_place/owner"; then
	{ read -r suil_line && IFS= read -r suil_who && printf 'changed-by %s\n' "$suil_who"; } 2>/dev/null <"$suil_place/owner"
fi
[ -z "$suil_unfinished" ] || printf 'unfinished %s\n' "$suil_unfinished"
printf 'connection %s\n' "$suil_connection"
suil_identify
suil_hardware
suil_describe_node 2>/dev/null
for suil_file in /etc/os-release /usr/lib/os-release; do
	[ -r "$suil_file" ] || continue
	printf 'os-release %s\n' "$suil_file"
	# A real os-release is never longer, and a damaged one must not delay the answer.
	suil_at=0
	while [ "$suil_at" -lt 100 ] && { IFS= read -r suil_line || [ -n "$suil_line" ]; }; do
		printf '%s\n' "$suil_line"
		suil_at=$((suil_at + 1))
	done <"$suil_file"
	break
done
printf '@@END %s.0 0\n' "$suil_nonce"

# Facts that are read while a package tool is running would soon be wrong.
[ -z "$suil_early" ] || [ -n "$suil_unfinished" ] || suil_start ask "$suil_nonce.1" "$suil_early"
unset suil_early

while read -r suil_verb suil_size suil_token; do
	suil_text=
	if [ "$suil_size" = - ]; then
		suil_read_lines || exit 0
	elif [ "$suil_size" -gt 0 ]; then
		# The usual request takes one process instead of two.
		[ "$suil_size" -le 65536 ] && suil_text=$(exec dd bs="$suil_size" count=1 iflag=fullblock 2>/dev/null) ||
			suil_text=$(suil_take "$suil_size")
		case $suil_text in *"#$suil_token") ;; *) exit 0 ;; esac
	fi
	case $suil_verb in job | ask | do) suil_settle ;; esac
	case $suil_verb in
	job | ask) suil_start "$suil_verb" "$suil_token" "$suil_text" ;;
	do) eval "$suil_text" ;;
	halt) true >|"$suil_folder/halt" ;;
	skip) ! suil_runs || suil_skip ;;
	kill)
		if [ -n "$suil_job" ]; then
			! suil_runs || suil_stop
			wait "$suil_job"
			suil_job=
			suil_unstage
		fi
		suil_open "$suil_token"
		if suil_lives "$suil_folder/work"; then suil_shut "$suil_token" left; else suil_shut "$suil_token" 124; fi
		;;
	ping)
		[ -z "$suil_watch" ] || : >"$suil_folder/alive"
		if [ -s "$suil_folder/notice" ] && IFS= read -r suil_line <"$suil_folder/notice"; then
			true >|"$suil_folder/notice"
			printf '@@NOTICE %s %s\n' "$suil_nonce" "$suil_line"
		fi
		# The process that should answer has ended: either it has answered, and this line is ignored, or it was killed.
		if [ "$suil_token" != - ] && ! { [ "$suil_token" = "$suil_asked" ] && suil_runs; }; then
			printf '@@BEGIN %s\n@@END %s gone\n' "$suil_token" "$suil_token"
		fi
		;;
	quit)
		# shellcheck disable=SC2034 # for guards/watch.sh
		suil_armed='' suil_quit=yes
		exit 0
		;;
	*)
		printf '@@FATAL %s unknown request: %s\n' "$suil_nonce" "$suil_verb"
		exit 0
		;;
	esac
done
