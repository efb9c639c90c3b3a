//go:build !linux || portable

package confine

// support reports what the kernel can limit.
func support() (files, ports bool) { return false, false }
