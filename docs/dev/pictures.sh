#!/usr/bin/env bash
# Makes the pictures of the README from real runs: Redis 7.0 against the recording, and one episode of fuzz cluster.
set -euo pipefail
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
    ./slotdiff run 'keys/mixed_*' 'redirect/*' --oracle recorded --target debian:redis@7.0 --out runs || [ $? -eq 1 ] # it differs
    ./slotdiff fuzz cluster --oracle process --seed 1 --execs 1 --replicas 1 --faults kill,failover --out fuzz
)
shoot "$work/runs/latest/report.html" report.png 760
shoot "$work/fuzz/latest/timeline.html" timeline.png 620
