#!/usr/bin/env bash
# Makes the pictures of the manual: the reports of a run with --new and of a campaign with a new bug, and one episode of fuzz cluster.
set -euo pipefail
run=$(realpath "${1:?usage: pictures.sh RUN-DIRECTORY CAMPAIGN-DIRECTORY}")
campaign=$(realpath "${2:?name the directory of a campaign too}")
cd "$(dirname "$0")/../.."
browser=$(.ci/browser)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
go build -o "$work/slotdiff" ./cmd/slotdiff

shoot() { # PAGE PICTURE HEIGHT
    "$browser" --no-sandbox --hide-scrollbars --host-resolver-rules='MAP * ~NOTFOUND' --user-data-dir="$work/profile" \
        --window-size="1200,$3" --screenshot="$PWD/docs/$2" "file://$1" 2>/dev/null
}

(
    cd "$work"
    ./slotdiff report "$run"
    ./slotdiff fuzz cluster --oracle process --seed 1 --execs 1 --replicas 1 --faults kill,failover --out fuzz
)
shoot "$run/report.html" report.png 588 # ends below the stack and the rate of a crash
shoot "$campaign/report.html" bug.png 614 # ends above the configuration
shoot "$work/fuzz/latest/timeline.html" timeline.png 620
