// Package planted says which of the faults of a build a process has. Only source that harness/calibrate has patched asks it: no
// file of the node does.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package planted

import (
	"os"
	"strconv"
)

// Env is the environment variable that chooses the fault of a process, by its number.
const Env = "SLOTNODE_FAULT"

// Choose is the environment that gives a process a fault, by its number.
func Choose(number int) []string { return []string{Env + "=" + strconv.Itoa(number)} }

// Chosen is the number of the fault that this process has, from 1 on; 0: none. Only a test that plays one node at a time
// changes it.
var Chosen = func() int {
	n, err := strconv.Atoi(os.Getenv(Env))
	if err != nil {
		return 0
	}
	return n
}()
