#!/usr/bin/env bash
# Makes the pictures of the README: the report of a run with --new, and one episode of fuzz cluster.
set -euo pipefail
run=$(realpath "${1:?usage: pictures.sh RUN-DIRECTORY}")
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
shoot "$run/report.html" report.png 224 # ends above the input of a crash
shoot "$work/fuzz/latest/timeline.html" timeline.png 620
