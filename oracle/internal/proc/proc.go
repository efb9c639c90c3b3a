// Package proc reads the process table: from /proc on Linux, and with ps and lsof on other systems or with the build tag
// "portable". It changes nothing.
package proc

// Status describes a process that has not ended.
type Status struct {
	PID, Parent, Group int
	// State is 'R' while it runs, 'D' in uninterruptible sleep and 'T' while it is stopped.
	State byte
	// Start is its start time in the system's own form. It tells the process from a later one with the same number.
	Start string
	// Terminal reports whether it has a controlling terminal.
	Terminal bool

	command string // with the environment; set only by ps
}
