# shellcheck shell=sh disable=SC2154,SC2030,SC2031
# (The files of undo/ share their variables. Subshells keep their own.)
# Removes runs from the journal, and marks the runs that it lacks, so that an undo does not take an older run for the newest one.
#
# A marker is an empty file, for which even a full disk has room: `.marker-NUMBER-REASON-STARTED-KEY-RUN`. KEY identifies the name of the
# node, or is `any`. suil sets journal_marker to the last three parts. plan/undo/journal_runs.rs has the reasons.

# journal_choose_number: sets journal_next.
journal_choose_number() {
    journal_next=100000
    for journal_run in "$journal_top"/[0-9]* "$journal_top"/.marker-*; do
        journal_number=${journal_run##*/}
        journal_number=${journal_number#.marker-}
        ! [ "${journal_number%%-*}" -ge "$journal_next" ] 2>/dev/null || journal_next=$((${journal_number%%-*} + 1))
    done
}

# journal_mark REASON [NUMBER]
journal_mark() (
    set +eu
    journal_place
    [ -n "$journal_marker" ] && [ -d "$journal_top" ] || exit 0
    journal_choose_number
    journal_key=${journal_marker#*-}
    journal_clear_markers "${journal_key%%-*}"

    journal_file=$journal_top/.marker-${2:-$journal_next}-$1-$journal_marker
    ! true >|"$journal_file" || exit 0

    # Without a free inode, the marker is another name of an empty file, or takes its place.
    for journal_run in "$journal_top"/[0-9]*/sealed; do :; done
    ln -- "$journal_run" "$journal_file" || mv -- "$journal_run" "$journal_file" || :
) 2>/dev/null

# journal_clear_markers KEY: removes the markers that only matter until the next run or undo of the node.
journal_clear_markers() {
    for journal_file in "$journal_top"/.marker-*-reverted-*-"$1"-* "$journal_top"/.marker-*-script-*-"$1"-*; do
        [ ! -e "$journal_file" ] || rm -f -- "$journal_file"
    done
}

# journal_trim NODE RUNS OLDEST NOW: removes damaged runs, the runs of NODE beyond the limits, and the runs of other names that are older
# than their own limit. Only age removes an unproven run. Needs the lock.
journal_trim() {
    journal_place
    [ -n "$journal_top" ] || return 0
    journal_node=$1 journal_runs=$2 journal_oldest=$3 journal_now=$4

    set --
    for journal_run in "$journal_top"/[0-9]*; do [ ! -d "$journal_run" ] || set -- "$journal_run" "$@"; done
    journal_first=999999999
    for journal_run; do
        shift
        if journal_keeps_run; then journal_first=${journal_run##*/}; else set -- "$@" "$journal_run"; fi
    done
    journal_remove "$@"

    for journal_file in "$journal_top"/.marker-*; do
        journal_name=${journal_file##*/.marker-}
        journal_time=${journal_name#*-*-}
        if [ ! -e "$journal_file" ] || [ "${journal_name%%-*}" -gt "$journal_first" ]; then continue; fi
        if [ "$journal_oldest" = 0 ] || [ "${journal_time%%-*}" -lt "$journal_oldest" ]; then rm -f -- "$journal_file"; fi
    done
}

# journal_keeps_run: for journal_run in journal_trim.
journal_keeps_run() {
    journal_time=''
    { IFS=$fact_tab read -r _ journal_word journal_run_id journal_time _ _ journal_time_limit _ <"$journal_run/log"; } 2>/dev/null || :
    case $journal_time in '' | 0?* | *[!0-9]*)
        set -- "$journal_top/.marker-${journal_run##*/}"-* "$journal_run"/*
        [ -e "$1" ] || [ ! -e "$2" ] || (journal_marker=$journal_now-any- && journal_mark damaged "${journal_run##*/}")
        return 1
        ;;
    esac

    if [ "$journal_word" = "$journal_node" ]; then
        journal_runs=$((journal_runs - 1))
        [ "$journal_runs" -ge 0 ] || unproven_has_run "$journal_run_id" || return 1
    elif [ -n "$journal_time_limit" ]; then
        [ "$((journal_now - journal_time))" -le "$journal_time_limit" ]
        return
    fi
    [ "$journal_time" -ge "$journal_oldest" ]
}

# journal_remove FOLDER…: each run first leaves the journal as a whole, so that a part of it is never undone.
journal_remove() {
    for journal_run; do
        [ ! -e "$journal_run" ] || mv -- "$journal_run" "$journal_top/.removed-$$-${journal_run##*/}" 2>/dev/null ||
            rm -f -- "$journal_run/log" || return
    done

    set -- "$@" "$journal_top"/.removed-*
    if [ $# -gt 1 ] || [ -e "$1" ]; then rm -rf -- "$@"; fi
}
