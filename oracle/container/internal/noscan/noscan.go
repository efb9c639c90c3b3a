// Package noscan keeps testcontainers-go from reading the status of every process on the machine while it is initialized. The library does that
// only to name its session for the reaper, which slotdiff turns off, and it draws a random name if it finds no processes.
//
// Go initializes the first package by import path whose imports are ready. This one sorts before the library, and imports only what that needs too.
package noscan

import "os"

// variable tells gopsutil, which the library uses, where /proc is.
const variable = "HOST_PROC"

// given is the user's value, if isGiven is set.
var given, isGiven = os.LookupEnv(variable)

func init() { _ = os.Setenv(variable, os.DevNull) } // if it fails, the start is only slower

// End restores the environment. The importer of the library calls it from its own init function.
func End() {
	if isGiven {
		_ = os.Setenv(variable, given) // the value was valid before
	} else {
		_ = os.Unsetenv(variable) // it cannot fail on Unix
	}
}
