# shellcheck shell=sh disable=SC2154
# (common/base.sh sets lib_newline, and facts/unfinished.sh sets command_note.)
# The guards of a command, `creates`, `unless` and `only_if`: they run for the plan, and again right before the command.

# no_longer_needed WHY: ends the operation, which has changed nothing.
no_longer_needed() {
    suil_answer no_longer_needed "text=$1"
    exit 113
}

# ask_again unless|only_if SHORT TEST: ends the operation if the test shows that the command need not run. SHORT is the
# name of the test in messages. A subshell instead of `sh -c`, since all users can read the arguments of processes.
ask_again() {
    local test_said test_status
    test_said=$(
        exec 2>&1 </dev/null
        set +eu
        eval "$3"
    ) && test_status=0 || test_status=$?
    if test_is_unsure "$test_status" "$test_said" "$3"; then
        suil_answer guard_unsure
        printf '%s\n' "$test_said" >&2
        fail "\`$2\` gave no answer (status $test_status), so the command was not run"
    fi
    case $1$test_status in
    unless0) no_longer_needed "\`$2\` succeeds" ;;
    unless* | only_if0) ;;
    *) no_longer_needed "\`$2\` fails" ;;
    esac
}

# note_command_start KEY: the note stays unless this shell ends successfully. A command may be the repair of a full disk, so it also runs
# without one.
note_command_start() {
    is_unfinished_command "$1" || :
    [ -n "$command_note" ] || return 0
    { make_state_folder "${command_note%/*}" && true >|"$command_note"; } 2>/dev/null || return 0

    trap 'if [ $? = 0 ]; then rm -f -- "$command_note"; else echo failed 2>/dev/null >|"$command_note" || :; fi' EXIT
    trap 'exit 1' HUP INT TERM
}

# number_commands SCRIPT: prints a script that does the same, and that names the lines of the command at which it fails. sh has no
# LINENO on Debian, so each outermost command gets a mark. The shell's own parser says where such a command ends.
# shellcheck disable=SC2016 # the printed script expands them
number_commands() {
    printf '%s; ' 'suil_mark() { suil_lines=$1; return "$2"; }' \
        'trap '\''[ $? = 0 ] || printf "\nsuil: failed at line %s\n" "$suil_lines" >&2'\'' EXIT'

    numbered_rest=$1$lib_newline numbered_command='' numbered_first=1 numbered_last=0
    while [ -n "$numbered_rest" ]; do
        numbered_line=${numbered_rest%%"$lib_newline"*} numbered_rest=${numbered_rest#*"$lib_newline"}
        numbered_command=$numbered_command$numbered_line$lib_newline numbered_last=$((numbered_last + 1))
        case $numbered_line in *\\) continue ;; esac
        printf '{ :\n%s}\n' "$numbered_command" | sh -n 2>/dev/null || continue

        # `&& :` keeps `$?` without ending the script. An empty line or a comment needs no mark.
        case ${numbered_command#"${numbered_command%%[![:space:]]*}"} in
        '' | '#'*) ;;
        *) printf '{ suil_mark %s "$?" && :; } 2>/dev/null && :; ' "$numbered_first-$numbered_last" ;;
        esac
        printf '%s' "$numbered_command"
        numbered_command='' numbered_first=$((numbered_last + 1))
    done
    printf '%s' "$numbered_command"
}
