package main

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

var refusedInCluster = regexp.MustCompile(`(?i)replicaof|slaveof| migrate `)

// needsStandalone reports whether a unit runs without cluster mode: the integration tests, and units that connect servers to each other.
func needsStandalone(tests, unit string) bool {
	text, _ := os.ReadFile(filepath.Join(tests, unit+".tcl")) // tclsh reports a missing file
	return strings.HasPrefix(unit, "integration/") || refusedInCluster.Match(text)
}

// loadDatabaseZero makes the load generators write to database 0. They ignore --singledb.
func loadDatabaseZero(helpers string) error {
	return errors.Join(
		replaceOnce(filepath.Join(helpers, "bg_block_op.tcl"), "$r select $db", "$r select 0"),
		replaceOnce(filepath.Join(helpers, "bg_complex_data.tcl"), "$r select $db", "$r select 0"),
		replaceOnce(filepath.Join(helpers, "gen_write_load.tcl"), "$r select 9", "$r select 0"),
	)
}
