// Package cases holds the scenario files of the suite, as data.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package cases

import "embed"

// FS has every case as <area>/<what>.case.
//
//go:embed */*.case
var FS embed.FS
