# shellcheck shell=sh
# Changes the cron jobs that Ansible has written.

# ansible_job_set FILE NAME LINE: an empty LINE removes the job.
ansible_job_set() {
    keep_for_undo "$1" && rewrite "$1" with_ansible_job "$@"
}

with_ansible_job() {
    # The line may contain a secret, and all users can read the arguments of processes.
    ansible_mark="#Ansible: $2" ansible_line=$3 awk '
        is_job { is_job = 0; next }
        $0 != ENVIRON["ansible_mark"] { print; next }
        { is_job = 1 }
        ENVIRON["ansible_line"] != "" { print; print ENVIRON["ansible_line"] }' "$1"
}
