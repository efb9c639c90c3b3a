// Package planted selects one of the faults in a build. The node imports it only after harness/calibrate has patched its source.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package planted

import (
	"os"
	"strconv"
)

// Env is the environment variable that chooses the fault of a process, by its number.
const Env = "SLOTNODE_FAULT"

// Choose returns the environment that selects a fault by its number.
func Choose(number int) []string { return []string{Env + "=" + strconv.Itoa(number)} }

// Chosen is the number of this process's fault, or 0 for none. It may only be changed while no node is running.
var Chosen = func() int {
	n, err := strconv.Atoi(os.Getenv(Env))
	if err != nil {
		return 0
	}
	return n
}()
