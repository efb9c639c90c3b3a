package oracle

import (
	"math"
	"slices"
)

// IsRunPort reports whether [AcquirePort] may hand out a port, for clients or for the bus.
func IsRunPort(port uint16) bool {
	_, ok := offsetOf(port)
	return ok
}

// offsetOf returns the offset from PortMin of the pair that has a port.
func offsetOf(port uint16) (off int, ok bool) {
	n := int(port)
	if n > PortMax {
		n -= BusOffset
	}
	return n - PortMin, PortMin <= n && n <= PortMax
}

// lastDeadPort ends the low ports that are dead. The ports of ssh and its like come later.
const lastDeadPort = 16

// IsDeadPort reports whether a port is one of those that cases and fuzzers give to a node that does not exist.
func IsDeadPort(port uint16) bool { return port <= lastDeadPort || port == math.MaxUint16 }

// IsForeignPort reports whether a program listens on a port that no slotdiff process of this user has reserved.
func IsForeignPort(port uint16) bool { return hasListener(port) && !ports.isReserved(port) }

// ForeignPorts returns the ports of which [IsForeignPort] holds, in ascending order. Only Linux lists them. [AcquirePort] avoids them until done is
// called, even if their programs end, because a server that is kept from them could not dial a peer there.
func ForeignPorts() (foreign []uint16, done func()) {
	foreign = slices.DeleteFunc(listeningPorts(), ports.isReserved)
	slices.Sort(foreign)
	foreign = slices.Compact(foreign)
	var numbers []int
	for _, port := range foreign {
		numbers = append(numbers, int(port))
	}
	return foreign, AvoidPorts(numbers...)
}

// isReserved reports whether this or another slotdiff process has reserved the pair that has a port.
func (a *allocator) isReserved(port uint16) bool {
	off, ok := offsetOf(port)
	if !ok {
		return false
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.taken[off] {
		return true
	}
	return a.openLock() == nil && a.isLockedByOther(off)
}
