package register

import (
	"errors"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/crash"
)

// A watched driver or node forwards every optional interface. If the wrapped value lacks one, the method returns a default or ErrUnsupported.

// Paced implements [oracle.Paced].
func (d *driver) Paced() bool {
	if inner, ok := d.Driver.(oracle.Paced); ok {
		return inner.Paced()
	}
	return false
}

// LeftOut implements [oracle.Configurable].
func (d *driver) LeftOut() []string {
	if inner, ok := d.Driver.(oracle.Configurable); ok {
		return inner.LeftOut()
	}
	return nil
}

// TakesConf implements [oracle.Configurable].
func (d *driver) TakesConf() bool {
	if inner, ok := d.Driver.(oracle.Configurable); ok {
		return inner.TakesConf()
	}
	return true
}

// SetPace implements [oracle.PacedNode].
func (n *node) SetPace(p oracle.Pace) {
	if inner, ok := n.Node.(oracle.PacedNode); ok {
		inner.SetPace(p)
	}
}

// Told implements [oracle.LogNotifier].
func (n *node) Told() <-chan struct{} {
	if inner, ok := n.Node.(oracle.LogNotifier); ok {
		return inner.Told()
	}
	return nil
}

// Dir implements [oracle.Housed].
func (n *node) Dir() string {
	if inner, ok := n.Node.(oracle.Housed); ok {
		return inner.Dir()
	}
	return ""
}

// KillParent implements [oracle.ParentKiller].
func (n *node) KillParent() error {
	if inner, ok := n.Node.(oracle.ParentKiller); ok {
		return inner.KillParent()
	}
	return errors.ErrUnsupported
}

// LimitFiles implements [oracle.Disk].
func (n *node) LimitFiles(size int64) error {
	if inner, ok := n.Node.(oracle.Disk); ok {
		return inner.LimitFiles(size)
	}
	return errors.ErrUnsupported
}

// Obstruct implements [oracle.Disk].
func (n *node) Obstruct(name string, on bool) error {
	if inner, ok := n.Node.(oracle.Disk); ok {
		return inner.Obstruct(name, on)
	}
	return errors.ErrUnsupported
}

// Killed implements [crash.Sanitized].
func (n *node) Killed() bool {
	if inner, ok := n.Node.(crash.Sanitized); ok {
		return inner.Killed()
	}
	return false
}
