// Package profile names the groups of cases that are used for selection and scoring. Every case is in exactly one; harness/runner decides
// which.
package profile

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/suggest"
)

// The profiles.
const (
	Routing   = "routing"
	Server    = "server"
	Migration = "migration"
	Failover  = "failover"
	Bus       = "bus"
	// Unsafe has the packets that break Redis. Its cases run on the target alone, and only if they are asked for.
	Unsafe = "unsafe"
	// Fixes demands that known bugs of the references are fixed. Its cases too run only if they are asked for.
	Fixes = "fixes"
	// Valkey has what only Valkey does. Its cases run if they are asked for, or if the reference or the target speaks its dialect.
	Valkey = "valkey"
	// TLS has the cases about what TLS changes. They run only if they are asked for.
	TLS = "tls"
	// Node has what only the bundled node does. Its cases have written answers, and run only if they are asked for.
	Node = "node"
)

// Names lists the profiles in the order in which a new server is likely to reach them.
func Names() []string {
	return []string{Routing, Server, Migration, Failover, Bus, Unsafe, Fixes, Valkey, TLS, Node}
}

// OptIn reports whether a default run leaves a profile out.
func OptIn(name string) bool {
	return slices.Contains([]string{Unsafe, Fixes, Valkey, TLS, Node}, name)
}

// OfFolder returns the profile that has a folder of its own in fixtures, if the built-in case with this name is there. Otherwise it returns "".
func OfFolder(caseName string) string {
	if area, _, _ := strings.Cut(caseName, "/"); area == Valkey || area == TLS || area == Node {
		return area
	}
	return ""
}

// Check returns an error for the first name that is not a profile.
func Check(names []string) error {
	for _, name := range names {
		if slices.Contains(Names(), name) {
			continue
		}
		hint := suggest.DidYouMean(name, Names())
		if hint == "" {
			hint = "profiles: " + strings.Join(Names(), ", ")
		}
		return fmt.Errorf("unknown profile %q (%s)", name, hint)
	}
	return nil
}

// WantLabel returns the label for the expected side of a diff in a case of the named profile. source is the usual label. An unsafe case is
// compared with no recording: it only expects the server to stay healthy.
func WantLabel(name, source string) string {
	if name == Unsafe && source == "recorded" {
		return "a healthy server"
	}
	return source
}
