# shellcheck shell=bash
# The functions that the scripts share. Source this file.

# Ends the script with a message. A script may set $failure_hint, such as the place of its logs.
fail() { # MESSAGE
    echo "${0##*/}: $*${failure_hint:+$'\n'$failure_hint}" >&2
    exit 1
}

# Repeats the command in this shell until it succeeds, and fails after the time limit.
# A script may set $await_log, a file for the command's last output, and $await_pause, the seconds between two tries.
await() { # SECONDS WHAT COMMAND...
    local await_end=$((SECONDS + $1))
    until "${@:3}" >"${await_log:-/dev/null}" 2>&1; do
        [ $SECONDS -lt $await_end ] || fail "not within $1 s: $2${await_log:+. The last answer was: $(<"$await_log")}"
        sleep "${await_pause:-0.5}"
    done
}
