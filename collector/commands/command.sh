# shellcheck shell=sh
# The guards of a command, `creates`, `unless` and `only_if`: they run for the plan, and again right before the command.

# no_longer_needed WHY: ends the operation, which has changed nothing. suil recognises this by the line and the status.
no_longer_needed() {
    printf 'no longer needed: %s\n' "$1"
    exit 113
}

# ask_again unless|only_if SHORT TEST: ends the operation if the test shows that the command need not run. SHORT is the
# name of the test in messages. A subshell instead of `sh -c`, since all users can read the arguments of processes.
ask_again() {
    test_said=$(
        exec 2>&1 </dev/null
        set +eu
        eval "$3"
    ) && test_status=0 || test_status=$?
    if test_is_unsure "$test_status" "$test_said" "$3"; then
        printf '%s\n' "$test_said" >&2
        fail "\`$2\` gave no answer (status $test_status), so the command was not run"
    fi
    case $1$test_status in
    unless0) no_longer_needed "\`$2\` succeeds" ;;
    unless* | only_if0) ;;
    *) no_longer_needed "\`$2\` fails" ;;
    esac
}
