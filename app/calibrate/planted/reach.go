package planted

import (
	"os"
	"syscall"
)

// ReachEnv names a file in which every process of a build marks what it reaches: byte n is 1 once Reach(n) was called. The file
// has its size before the processes start.
const ReachEnv = "SLOTNODE_REACH"

// Reach marks site n as reached.
func Reach(n int) {
	if n < len(reached) {
		reached[n] = 1
	}
}

// Weigh calls f if the process is traced. It returns true, so that it can be part of a condition.
func Weigh(f func()) bool {
	if reached != nil {
		f()
	}
	return true
}

// Differ marks site n if differs returns true or panics.
func Differ(n int, differs func() bool) {
	if reached[n] != 0 {
		return
	}
	defer func() {
		if recover() != nil {
			reached[n] = 1
		}
	}()
	if differs() {
		reached[n] = 1
	}
}

// reached is the file of ReachEnv, mapped as shared memory. It is nil if the process is not traced.
var reached = func() []byte {
	name := os.Getenv(ReachEnv)
	if name == "" {
		return nil
	}
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		panic(err)
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		panic(err)
	}
	b, err := syscall.Mmap(int(f.Fd()), 0, int(info.Size()), syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	if err != nil {
		panic(err)
	}
	return b
}()
