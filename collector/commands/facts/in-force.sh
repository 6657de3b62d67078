# shellcheck shell=sh
# Asks programs for the values that they use.

# facts_in_force ID SCRIPT…: the output and the exit status of each script. A subshell instead of `sh -c`: a script may
# contain a secret, and all users can read the arguments of processes.
facts_in_force() {
    while [ $# -ge 2 ]; do
        fact_open "$1"
        printf 'stdout='
        {
            fact_said=$(
                exec 2>&1 >&3 3>&- </dev/null
                set +eu
                cd / && eval "$2"
            ) && fact_status=0 || fact_status=$?
        } 3>&1
        fact_field '' "status=$fact_status" "stderr=$fact_said"
        fact_close
        shift 2
    done
}
