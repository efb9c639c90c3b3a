//go:build !linux

package suite

func lazyTimers() {}
