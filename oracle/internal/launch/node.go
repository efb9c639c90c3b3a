package launch

import (
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"sync"

	"github.com/slotdiff/slotdiff/oracle"
)

// ErrPortTaken marks a start that may succeed on other ports.
var ErrPortTaken = errors.New("another process has the port")

// Start checks a spec and calls once until it succeeds. It tries several times, because another process may take a port between its
// reservation and the bind.
func Start[N any](spec oracle.NodeSpec, once func() (N, error)) (n N, err error) {
	if err := oracle.CheckDirectives(spec.Directives); err != nil {
		return n, &oracle.StartError{Node: spec.Name, Stage: "write configuration", Cause: err}
	}
	const tries = 5
	for range tries {
		if n, err = once(); !errors.Is(err, ErrPortTaken) || oracle.SetsPlace(spec.Directives) {
			break
		}
	}
	return n, err
}

// Ports are the ports that a node holds from its start to its stop.
type Ports struct {
	Port  *oracle.Port
	Spare *oracle.Port // an extra bus port if the case asks for one, or nil

	release func()
}

// Reserve returns the ports for a spec, without a spare one.
func Reserve(spec oracle.NodeSpec) (p Ports, err error) {
	p.Port, p.release, err = spec.Ports()
	return p, err
}

// Addr implements oracle.Node.
func (p *Ports) Addr() netip.AddrPort { return Loopback(p.Port.Client()) }

// BusAddr implements oracle.Node.
func (p *Ports) BusAddr() netip.AddrPort {
	if p.Spare != nil {
		return Loopback(p.Spare.Client())
	}
	return Loopback(p.Port.Bus())
}

// ReleasePorts ends the reservations, except for a port that the spec supplied.
func (p *Ports) ReleasePorts() {
	p.release()
	if p.Spare != nil {
		p.Spare.Release()
	}
}

// Loopback returns the address of a port on 127.0.0.1.
func Loopback(port uint16) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), port)
}

// CheckName rejects a file name that is not directly in a node's directory.
func CheckName(name string) error {
	if name != filepath.Base(name) || name == "." || name == ".." {
		return fmt.Errorf("file name %q: want a name without directories", name)
	}
	return nil
}

// EndAll calls end for all items concurrently.
func EndAll[T any](items []T, end func(T) error) error {
	errs := make([]error, len(items))
	var wg sync.WaitGroup
	for i, item := range items {
		wg.Go(func() { errs[i] = end(item) })
	}
	wg.Wait()
	return errors.Join(errs...)
}
