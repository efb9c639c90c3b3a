package main

import (
	"fmt"
	"os"
	"strings"
)

// alone, in the environment of a server that a test starts, makes it a cluster of one node that owns every slot.
const alone = "REDISSUITE_ALONE"

// needsCluster says whether the tests of a unit make clusters themselves. All others are written for a server without a cluster. Unless
// needsStandalone says otherwise, they start it as a cluster of one node and skip the tests that need keys of several slots.
func needsCluster(unit string) bool { return strings.HasPrefix(unit, "unit/cluster/") }

// onOne are the arguments by which tests respect the limits of a cluster.
var onOne = []string{"--cluster-mode", "--config", "cluster-enabled", "yes"}

// ofCluster is a directive that only servers have whose test makes a cluster of them.
const ofCluster = "cluster-ping-interval"

// launcher is the program that the tests start as redis-server. It gives a node that is alone its slots before it starts.
func launcher(command string) string {
	return `#!/bin/sh
if [ -n "$` + alone + `" ] && [ -f "$1" ] && ! grep -q '^` + ofCluster + `' "$1"; then
	dir=$(sed -n 's/^dir //p' "$1") port=$(sed -n 's/^port //p' "$1")
	[ -e "$dir/nodes.conf" ] || printf '%040d 127.0.0.1:%d@%d myself,master - 0 0 1 connected 0-16383\nvars currentEpoch 1 lastVoteEpoch 0\n' \
		"$port" "$port" $((port + 10000)) >"$dir/nodes.conf"
fi
exec ` + command + ` "$@"
`
}

// waitForSlots has the tests wait until a server serves its slots, which takes a master two seconds. A server that cannot, such as one that
// loads slowly, is waited for a little longer than that.
func waitForSlots(file string) error {
	return replaceOnce(file, `        if {[regexp -- " PID: $pid.*Server initialized" [exec cat $stdout]]} {
`, `        set log [exec cat $stdout]
        if {[regexp -- " PID: $pid.*Server initialized" $log] && (![info exists ::env(`+alone+`)] || [string match *`+ofCluster+`* [exec cat $config_file]]
            || [regexp -- " PID: $pid.*Cluster state changed: ok" $log] || [incr ::waited($pid)] > 30)} {
`)
}

// replaceOnce changes the one place of a file that has the text.
func replaceOnce(file, before, after string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if strings.Count(string(text), before) != 1 {
		return fmt.Errorf("%s has changed: want once\n%s", file, before)
	}
	return os.WriteFile(file, []byte(strings.Replace(string(text), before, after, 1)), 0o644)
}
