//go:build !linux

package suite

func runnableTasks() int { return 0 }
