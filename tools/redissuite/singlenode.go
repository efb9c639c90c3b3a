package main

import (
	"fmt"
	"os"
	"strings"
)

// singleNodeVariable, set in the environment of a test's server, makes it a one-node cluster that owns every slot.
const singleNodeVariable = "REDISSUITE_ALONE"

// needsCluster reports whether the tests of a unit create clusters themselves. All others are written for a standalone server. Unless
// needsStandalone says otherwise, they run on a one-node cluster and skip the tests that need keys in several slots.
func needsCluster(unit string) bool { return strings.HasPrefix(unit, "unit/cluster/") }

// clusterModeArgs make the tests respect the limits of cluster mode.
var clusterModeArgs = []string{"--cluster-mode", "--config", "cluster-enabled", "yes"}

// clusterDirective is set only on servers whose test creates a cluster.
const clusterDirective = "cluster-ping-interval"

// launcher returns the script that the tests start as redis-server. It gives a one-node cluster its slots before it starts.
func launcher(command string) string {
	return `#!/bin/sh
if [ -n "$` + singleNodeVariable + `" ] && [ -f "$1" ] && ! grep -q '^` + clusterDirective + `' "$1"; then
	dir=$(sed -n 's/^dir //p' "$1") port=$(sed -n 's/^port //p' "$1")
	[ -e "$dir/nodes.conf" ] || printf '%040d 127.0.0.1:%d@%d myself,master - 0 0 1 connected 0-16383\nvars currentEpoch 1 lastVoteEpoch 0\n' \
		"$port" "$port" $((port + 10000)) >"$dir/nodes.conf"
fi
exec ` + command + ` "$@"
`
}

// waitForSlots makes the tests wait until a server serves its slots, which takes a master two seconds. For a server that cannot, such as
// one that loads slowly, the wait ends a little after that.
func waitForSlots(file string) error {
	return replaceOnce(file, `        if {[regexp -- " PID: $pid.*Server initialized" [exec cat $stdout]]} {
`, `        set log [exec cat $stdout]
        if {[regexp -- " PID: $pid.*Server initialized" $log] && (![info exists ::env(`+singleNodeVariable+`)] || [string match *`+clusterDirective+`* [exec cat $config_file]]
            || [regexp -- " PID: $pid.*Cluster state changed: ok" $log] || [incr ::waited($pid)] > 30)} {
`)
}

// replaceOnce replaces a text that must occur exactly once in a file.
func replaceOnce(file, before, after string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if strings.Count(string(text), before) != 1 {
		return fmt.Errorf("%s has changed; it must contain this text exactly once:\n%s", file, before)
	}
	return os.WriteFile(file, []byte(strings.Replace(string(text), before, after, 1)), 0o644)
}
