// Package resources says how many processors and open files slotdiff may use, and stops its work when it runs out of something all the
// same, such as disk space. What happens after that says nothing about a server.
package resources

import (
	"math"
	"runtime"
	"syscall"
)

// CPUs is how many processors this process can keep busy. Unlike [runtime.NumCPU], it follows the limit of a container.
func CPUs() int { return min(runtime.GOMAXPROCS(0), runtime.NumCPU()) }

// reservedFiles are left for what belongs to no case, such as the run directory and the servers that are starting.
const reservedFiles = 32

// Files is how many files and sockets the cases may have open together. It is at least one.
func Files() int { return max(1, fileLimit()-reservedFiles) }

// fileLimit is the soft limit, which Go has raised to the hard one.
func fileLimit() int {
	limit := syscall.Rlimit{Cur: math.MaxInt32}
	_ = syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) // an unknown limit is none
	return int(min(limit.Cur, math.MaxInt32))
}

// SideFiles is about the most files that one side of a case has open, for this many nodes and puppets. Each has a process, a log and a few
// connections, and a link to each of the others may pass through a relay.
func SideFiles(members int) int { return members * (4 + 2*(members-1)) }
