# shellcheck shell=sh
# Evaluated by the session program before the first operation that could cut suil's own access: saves the state that
# such operations change, and restores it. Not sent if there is no such operation. suil sets suil_step to the number of
# the operation.

# shellcheck disable=SC2154,SC2030,SC2031,SC2034 # of the session program and guards/network.sh; subshells keep their own
: "$suil_folder" "$suil_armed"

# suil_back TEXT: adds a step to suil_undo, before those of earlier operations.
suil_back() {
	suil_restore="! suil_undoes $suil_step || (
$1
) || suil_bad=1
$suil_restore"
}

# suil_quote TEXT: prints TEXT, quoted for sh.
suil_quote() {
	printf "'"
	case $1 in *"'"*) printf %s "$1" | sed "s/'/'\\\\''/g" ;; *) printf %s "$1" ;; esac
	printf "'"
}

# suil_keep_path PATH QUOTED: saves the state of PATH. QUOTED is PATH, quoted for sh.
suil_keep_path() {
	while [ -e "$suil_folder/kept-$suil_kept" ] || [ -L "$suil_folder/kept-$suil_kept" ]; do suil_kept=$((suil_kept + 1)); done
	# The last step for this path: a power cut must not bring the change back.
	suil_back "{ go_beside $2 && sync -- .; } 2>/dev/null || :"
	if [ -d "$1" ] && [ ! -L "$1" ]; then
		suil_line=$(go_to "$1" && stat -c '%u %g %a' .) || return 1
		suil_back "set_access $2 $suil_line"
	elif [ -e "$1" ] || [ -L "$1" ]; then
		# For the folder behind the symlink, whose access an operation can change as well.
		if [ -d "$1" ] && suil_line=$(go_to "$1" && stat -c '%u %g %a' .); then suil_back "set_access $2 $suil_line"; fi
		suil_copy "$1" "$suil_folder/kept-$suil_kept" || return 1
		suil_list_copy "$suil_folder/kept-$suil_kept" "$1"
		suil_back "suil_put_back \"\$suil_folder/kept-$suil_kept\" $2"
	else
		suil_list_copy /dev/null "$1"
		suil_back "suil_remove_new $2"
	fi
}

# suil_list_copy KEPT PATH. The rollback of a service has no folder for a new file, and needs no list.
suil_list_copy() {
	[ ! -d "$suil_folder" ] || printf '%s %s\n' "$1" "$2" >>"$suil_folder/kept-paths"
}

# suil_earlier_content PATH: prints the file as it was when the guard began, and nothing if it was missing. The manual
# offers this function to guarded commands.
suil_earlier_content() (
	suil_file=$1
	[ ! -f "$suil_folder/kept-paths" ] || while read -r suil_line suil_rest; do
		[ "$suil_rest" != "$1" ] || { suil_file=$suil_line && break; }
	done <"$suil_folder/kept-paths"
	[ ! -f "$suil_file" ] || cat -- "$suil_file"
)

# suil_remove_new PATH: removes a path that did not exist before. The saved paths in a folder have gone by now. Anything
# else in it may be older than the run, so then the folder stays.
suil_remove_new() {
	[ -e "$1" ] || [ -L "$1" ] || return 0
	go_beside "$1" || return 1
	if [ -d "$entry" ] && [ ! -L "$entry" ]; then rmdir -- "$entry" 2>/dev/null || :; else rm -f -- "$entry"; fi
}

# suil_copy PATH KEPT: copies a file or a symlink with its SELinux label, capabilities, ACL and extended attributes.
suil_copy() (
	go_beside "$1" && cp -a -- "$entry" "$2" || exit 1
	[ ! -L "$2" ] && open_entry 2>/dev/null || exit 0
	! cp --attributes-only --preserve=mode,xattr -- "$entry_at" "$2" 2>/dev/null || exit 0
	suil_file=$2
	if cp --attributes-only -- "$entry_at" "$2" 2>/dev/null; then
		# Before Linux 6.6, a tmpfs takes only some attributes. An empty file on the disk gets them. The first session
		# after this one removes its folder.
		suil_disk=/var/lib/suil-attributes-$$
		umask 077
		mkdir -p -- "$suil_disk" 2>/dev/null && echo "$$ $suil_mine" >"$suil_disk/owner" &&
			suil_file=$(mktemp "$suil_disk/XXXXXX") && echo "$suil_file" >"$2-attributes" || exit 0
	fi
	exec 9<"$suil_file"
	keep_copied=''
	keep_attributes "$entry_at"
	keep_capabilities "$entry_at"
)

# suil_put_back KEPT PATH: restores PATH from its saved state.
suil_put_back() {
	if [ -L "$1" ]; then
		[ -L "$2" ] || at_path "$2" rm -f
		put_link "$(readlink -- "$1")" "$2" && go_beside "$2" || exit 1
		# In the folder of another user, the name could lead to another file by now.
		# shellcheck disable=SC3067 # dash, bash and busybox know -O
		[ -O . ] || return 0
		if suil_line=$(stat -c %C -- "$1" 2>/dev/null); then chcon -h -- "$suil_line" "$entry" 2>/dev/null || :; fi
		chown -h -- "$(stat -c %u:%g -- "$1")" "$entry"
		return
	fi
	[ ! -L "$2" ] || at_path "$2" rm -f
	go_beside "$2" && rm -f -- "$entry.suil-undo" && stage_file "$entry.suil-undo" && cat -- "$1" >&9 || exit 1
	# The time of the file shows whether a service has read it.
	touch -c -h -r "$1" -- "$entry.suil-undo" 2>/dev/null || :
	suil_file=$1
	[ ! -f "$1-attributes" ] || read -r suil_file <"$1-attributes"
	# shellcheck disable=SC2046,SC2154 # three words; common/base.sh sets entry
	put_file "${PWD%/}/${entry#./}.suil-undo" "$2" $(stat -c '%u %g %a' -- "$1") "$suil_file"
}

# suil_keep_accounts: saves users, groups and passwords, after all other paths of the operation.
suil_keep_accounts() {
	suil_accounts=$(suil_account_state) suil_other_paths=$suil_restore
	for suil_file in /etc/passwd /etc/shadow /etc/group /etc/gshadow; do
		[ ! -f "$suil_file" ] || suil_keep_path "$suil_file" "$suil_file" || return 1
	done
}

suil_account_state() {
	set -- /etc/passwd /etc/shadow /etc/group /etc/gshadow
	{
		stat -c '%u %g %a %z' -- "$@"
		sha256sum -- "$@"
	} 2>/dev/null || :
}

# suil_end_step: records what the operation has changed. If it has left the accounts alone, they are not restored: that
# would delete the users that later packages add.
suil_end_step() {
	[ -z "$suil_accounts" ] || [ "$suil_accounts" != "$(suil_account_state)" ] || suil_restore=$suil_other_paths
	[ ! -f "$suil_job_steps" ] || suil_restore="$(cat -- "$suil_job_steps")
$suil_restore"
	suil_accounts='' suil_job_steps=''
	suil_keep_new_links
}

# suil_keep_keys USER: saves the keys with which USER may log in, and their file modes.
suil_keep_keys() {
	home_of "$1" || return 0
	for suil_file in "$home" "$home/.ssh" "$home/.ssh/authorized_keys"; do
		case $suil_file in *"'"*) return 1 ;; esac
		suil_keep_path "$suil_file" "'$suil_file'" || return 1
	done
}

# suil_keep_script TEXT: adds a script to run after the files were restored.
suil_keep_script() {
	suil_again="! suil_undoes $suil_step || (
$1
) || suil_bad=1
$suil_again"
}

# suil_keep_unit UNIT: saves whether it is active and enabled. An active one reads its files again afterwards.
suil_keep_unit() {
	case $suil_units in *" $1 "*) return 0 ;; esac
	need systemctl || return 0
	suil_units="$suil_units$1 "
	suil_keep_conflicts "$1"
	suil_line="systemctl daemon-reload"
	service_get UnitFileState
	case $service_value in
	masked*) suil_line="$suil_line && systemctl mask -- $1" ;;
	enabled*) suil_line="$suil_line && systemctl unmask -- $1 && systemctl enable -- $1" ;;
	disabled) suil_line="$suil_line && systemctl unmask -- $1 && systemctl disable -- $1" ;;
	esac
	service_get ActiveState
	case $service_value in
	active | activating | reloading)
		suil_line="$suil_line
systemctl reset-failed -- $1
systemctl $(service_reload_verb "$1") -- $1"
		;;
	# A unit that no longer exists by then cannot be stopped.
	*) suil_line="$suil_line
systemctl stop -- $1 || ! systemctl is-active -q -- $1" ;;
	esac
	suil_keep_script "$suil_line"
	# In the session's own shell, it would be out of date at the next operation.
	service_known=''
}

# suil_keep_conflicts UNIT: saves the running services that systemd stops when UNIT starts, as firewalld for nftables,
# or when it fails.
suil_keep_conflicts() {
	service_know "$1"
	suil_related=''
	for suil_other in Conflicts ConflictedBy BoundBy RequiredBy; do
		service_get "$suil_other"
		suil_related="$suil_related $service_value"
	done
	for suil_other in $suil_related; do
		case $suil_other in *.service) ;; *) continue ;; esac
		! systemctl is-active -q -- "$suil_other" || suil_keep_script "systemctl start -- '$suil_other'"
	done
}

# suil_arm: from now on, the session restores the saved state by itself if it ends, or receives nothing for a while.
suil_arm() {
	case $suil_sshd$suil_restore in /*) ;; */etc/ssh*) suil_judge_sshd && suil_sshd=/sound || suil_sshd=/broken ;; esac
	case $suil_sudo$suil_restore in /*) ;; *"/etc/sudoers"*) suil_judge_sudo && suil_sudo=/sound || suil_sudo=/broken ;; esac
	suil_armed=yes suil_job_steps=$suil_folder/kept-steps-$suil_step
	suil_guard 30
}

# suil_judge_sshd: fails if sshd could not start with the current files, which the running one has not read.
suil_judge_sshd() {
	need sshd || return 0
	suil_words=$(sshd -t 2>&1 </dev/null) || refuse "sshd cannot start with the changed files: $suil_words"
}

# suil_judge_sudo: fails if sudo refuses its files. suil itself may not need sudo.
suil_judge_sudo() {
	need visudo || return 0
	suil_words=$(visudo -c 2>&1 </dev/null) || refuse "sudo refuses its files: $suil_words"
}

# suil_next_start: fails if sshd could have started before the first operation, and cannot now; the same for sudo and
# its files.
suil_next_start() {
	[ "$suil_sshd" != /sound ] || suil_judge_sshd || return 1
	[ "$suil_sudo" != /sound ] || suil_judge_sudo
}

# suil_undo [STEP…]: undoes these operations, or all: first the files, then the daemons, then the kernel's network.
suil_undo() (
	set +eu
	suil_bad=0 suil_chosen=$*
	suil_end_step
	eval "$suil_restore"
	eval "$suil_again"
	suil_net_back || suil_bad=1
	exit "$suil_bad"
)

# suil_is_chosen STEP: true if suil_undo was called for this operation.
suil_is_chosen() {
	case " ${suil_chosen:-$1} " in *" $1 "*) ;; *) return 1 ;; esac
}

# suil_undoes STEP: true if the operation is chosen, and was not skipped.
suil_undoes() {
	case $suil_skipped in *" $1 "*) return 1 ;; esac
	suil_is_chosen "$1"
}

# suil_skip_step: the operation did not run, so it is never undone.
suil_skip_step() {
	suil_skipped="$suil_skipped$suil_step "
}

# suil_settled: the access is proven, so the saved state is no longer needed.
suil_settled() {
	suil_forget
	suil_armed=''
	rm -f -- "$suil_folder"/kept-*
	suil_guard 100
}

suil_forget() {
	suil_restore='' suil_again='' suil_accounts='' suil_net='' suil_links_of='' suil_job_steps=''
	suil_units=' ' suil_skipped=' ' suil_sshd='' suil_sudo=''
}

suil_kept=0 suil_step=0 suil_chosen=''
suil_forget
