package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

var refusedInCluster = regexp.MustCompile(`(?i)replicaof|slaveof| migrate `)

// needsStandalone reports whether a unit runs without cluster mode: the integration tests, and units that connect servers to each other
// or use keys of several slots without saying so.
func needsStandalone(tests, unit string) bool {
	text, _ := os.ReadFile(filepath.Join(tests, unit+".tcl")) // tclsh reports a missing file
	return strings.HasPrefix(unit, "integration/") || unit == "unit/obuf-limits" || refusedInCluster.Match(text)
}

// edits change the tests, for both servers. Most move a test that ignores --singledb, but is not about databases, to database 0.
var edits = []struct{ file, pattern, with string }{
	{"helpers/bg_block_op", `select \$db`, "select 0"},
	{"helpers/bg_complex_data", `select \$db`, "select 0"},
	{"helpers/gen_write_load", `select 9`, "select 0"},
	{"integration/aof", `select 9`, "select 0"},
	{"integration/psync2-master-restart", `select \[expr \$j%16\]`, "select 0"},
	{"integration/rdb", `select \[expr \$j%16\]`, "select 0"},
	{"unit/cluster/atomic-slot-migration", `start_server \{tags "cluster `, "${0}modules "}, // its only test loads a module
	// outside a test, where the refusal would end the unit
	{"unit/cluster/slot-stats", `(?m)^    (R 0 DEBUG ALLOCSIZE-SLOTS-ASSERT 1)$`, "catch {$1}"},
	{"unit/dump", `(\$second_port \S+) 9 `, "$1 0 "},
	{"unit/scripting", `(?m)^    r script debug sync$`, ""}, // outside a test, where the refusal would end the unit
	{"unit/multi", `localhsot`, "127.0.0.1"},                // or the replica would ask a name server
}

func applyEdits(tests string) error {
	for _, e := range edits {
		file, pattern := filepath.Join(tests, e.file+".tcl"), regexp.MustCompile(e.pattern)
		text, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		if !pattern.Match(text) {
			return fmt.Errorf("cannot patch %s, because it has changed: nothing matches %s", file, pattern)
		}
		if err := os.WriteFile(file, pattern.ReplaceAll(text, []byte(e.with)), 0o644); err != nil {
			return err
		}
	}
	return nil
}
