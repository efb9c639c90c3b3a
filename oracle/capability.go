package oracle

import (
	"fmt"
	"slices"
	"strings"
)

// Capabilities is a set of operations that a driver supports on its nodes. Its text form, also used by a case's "needs:" header, is the
// names separated by spaces.
type Capabilities uint16

// The capabilities. A driver has one only if it works on every node it starts.
const (
	CapKill    Capabilities = 1 << iota // end a node as SIGKILL does
	CapRestart                          // start a killed node again on its ports and files
	CapPause                            // freeze and resume a node
	CapFiles                            // read and write files of the node's directory
	CapLog                              // read the node's log
	CapConf                             // start a node with the case's directives
	CapMany                             // start as many nodes as a case needs
	CapDebug                            // clients may use DEBUG
	CapFresh                            // each node has new ports, a new process and a new directory
	CapModule                           // load slotdiff's module

	capEnd
)

// AllCapabilities is the set of a driver that fully controls its servers.
const AllCapabilities = capEnd - 1

var capNames = [...]string{"kill", "restart", "pause", "files", "log", "conf", "many-nodes", "debug", "fresh", "module"}

// Has reports whether every capability of need is in c.
func (c Capabilities) Has(need Capabilities) bool { return c&need == need }

// Missing returns the capabilities of need that c lacks.
func (c Capabilities) Missing(need Capabilities) Capabilities { return need &^ c }

// String lists the names, "nothing" for the empty set.
func (c Capabilities) String() string {
	if c == 0 {
		return "nothing"
	}
	var names []string
	for i, n := range capNames {
		if c&(1<<i) != 0 {
			names = append(names, n)
		}
	}
	return strings.Join(names, " ")
}

// CapabilityNames lists all names in the order of the constants.
func CapabilityNames() []string { return append([]string(nil), capNames[:]...) }

// ParseCapability returns the capability of that name.
func ParseCapability(name string) (Capabilities, error) {
	if i := slices.Index(capNames[:], name); i >= 0 {
		return 1 << i, nil
	}
	return 0, fmt.Errorf("unknown capability %q: want one of %s", name, strings.Join(capNames[:], ", "))
}
