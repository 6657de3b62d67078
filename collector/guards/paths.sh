# shellcheck shell=sh
# Part of the access guard, with guards/access.sh and guards/service.sh: saves paths that are known only while an operation runs, such as the content
# of a folder. The functions that change them call guard_saves of common/base.sh.

# shellcheck disable=SC2154,SC2030,SC2031 # of guards/access.sh; subshells keep their own
: "$suil_folder"

# suil_keep_in_job COMMAND…: runs a command that saves state. An operation runs in a subshell of the session, so the
# steps go to the file suil_job_steps, which suil_end_step reads.
suil_keep_in_job() (
	set +eu
	suil_restore=$(cat -- "$suil_job_steps" 2>/dev/null)
	"$@" && printf '%s\n' "$suil_restore" >"$suil_job_steps.new" && mv -f -- "$suil_job_steps.new" "$suil_job_steps"
)

# suil_keep_one PATH: saves a file, a symlink, or a folder without its content.
suil_keep_one() {
	if [ -d "$1" ] && [ ! -L "$1" ]; then
		suil_line=$(go_to "$1" && stat -c '%u %g %a' .) && suil_back "make_directory $(suil_quote "$1") $suil_line"
	else
		suil_keep_entry "$1"
	fi
}

# suil_keep_access PATH: saves owner, group and mode.
suil_keep_access() {
	suil_line=$(go_beside "$1" && stat -c '%u %g %a' -- "$entry") && suil_back "set_access $(suil_quote "$1") $suil_line"
}

# suil_keep_tree PATH: saves a path with everything in it. The copies are in memory, so large files are left out.
suil_keep_tree() {
	set -- "$1" '(' -type d -o -type l -o -type f -size -512 ')' ! -path "*$lib_newline*"
	suil_list=$(suil_top=$1 && shift && find "$suil_top" -depth "$@") || return 1
	[ "$suil_list" = "$(find "$1" -depth)" ] || suil_leave_out "$1"
	suil_keep_list suil_keep_one "$1"
}

# suil_keep_access_below FOLDER OWNER GROUP MODE: saves what set_access_below changes.
suil_keep_access_below() {
	suil_list=$(find_access "$@" ! -path "*$lib_newline*" -print |
		while IFS= read -r suil_line; do printf '%s\n' "$1/${suil_line#./}"; done)
	suil_keep_list suil_keep_access "$1"
}

# suil_keep_list FUNCTION FOLDER: saves each path of suil_list. Of more than 200, it saves only those that a login reads.
suil_keep_list() {
	if [ "$(printf '%s\n' "$suil_list" | wc -l)" -gt 200 ]; then
		suil_list=$(printf '%s\n' "$suil_list" | grep -E '/\.ssh(/|$)|^/etc/(ssh|dropbear|sudo|doas|pam\.d)')
		suil_leave_out "$2"
	fi
	while IFS= read -r suil_path; do
		[ -z "$suil_path" ] || "$1" "$suil_path" || return 1
	done <<END
$suil_list
END
}

# suil_leave_out PATH: lets the undo fail after it has restored the rest.
suil_leave_out() {
	suil_back "fail $(suil_quote "$1 is restored only in part: it had too many, large or special files")"
}
