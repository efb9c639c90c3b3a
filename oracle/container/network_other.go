//go:build !linux

package container

import "context"

// otherNetwork cannot tell on this system. An engine in a virtual machine is noticed when its first server is not reachable.
func otherNetwork(context.Context, string) bool { return false }
