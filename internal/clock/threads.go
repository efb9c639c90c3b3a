package clock

import (
	"bytes"
	"os"
	"strconv"
	"strings"
	"time"
)

// This file reads what Linux knows about threads. On another system, and for a process that has ended, it finds none.

// thread is what the scheduler has recorded for one thread since that started.
type thread struct {
	// used is the thread's processor time. waited is how long it has been ready to run without a processor. The kernel adds a wait only when
	// the wait ends.
	used, waited time.Duration
	// ready is set if the thread is running, or is waiting for a processor or the disk.
	ready bool
}

// threadsOf returns the threads of some processes by their ids, and with descend also the threads of their descendants.
func threadsOf(pids []int, descend bool) map[string]thread {
	var queue []string
	for _, pid := range pids {
		queue = append(queue, strconv.Itoa(pid))
	}
	threads := map[string]thread{}
	for i := 0; i < len(queue); i++ {
		if _, seen := threads[queue[i]]; seen { // the first thread has the id of its process
			continue
		}
		tasks := "/proc/" + queue[i] + "/task/"
		entries, _ := os.ReadDir(tasks) // the process may have ended
		for _, entry := range entries {
			dir := tasks + entry.Name()
			if t, ok := readThread(dir); ok {
				threads[entry.Name()] = t
			}
			if descend {
				queue = append(queue, fieldsOf(dir+"/children")...)
			}
		}
	}
	return threads
}

// readThread reads a thread's directory in /proc. The state comes first, so that the times of a thread that sleeps include all its waits.
func readThread(dir string) (t thread, ok bool) {
	state := fieldsOf(dir + "/stat")
	times := fieldsOf(dir + "/schedstat")
	if len(state) == 0 || len(times) < 2 {
		return t, false
	}
	return thread{used: nanoseconds(times[0]), waited: nanoseconds(times[1]), ready: state[0] == "R" || state[0] == "D"}, true
}

// fieldsOf returns the words of a file. In a stat file, they begin after the program's name, which is in parentheses and may hold anything.
func fieldsOf(file string) []string {
	text, _ := os.ReadFile(file) // the thread may have ended
	return strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
}

func nanoseconds(digits string) time.Duration {
	n, _ := strconv.ParseInt(digits, 10, 64) // the kernel writes a number
	return time.Duration(n)
}
