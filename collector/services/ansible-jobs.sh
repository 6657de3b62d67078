# shellcheck shell=sh
# Removes the cron jobs that Ansible has written.

# ansible_job_remove FILE NAME
ansible_job_remove() {
    keep_for_undo "$1" && rewrite "$1" ansible_job_without "$1" "$2"
}

ansible_job_without() {
    ansible_mark="#Ansible: $2" awk '
        is_job { is_job = 0; next }
        $0 == ENVIRON["ansible_mark"] { is_job = 1; next }
        { print }' "$1"
}
