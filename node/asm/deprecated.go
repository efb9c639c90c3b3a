package asm

import "github.com/slotdiff/slotdiff/slot"

// TellReplicas is the former name of [PropagateTask].
//
// Deprecated: Use [PropagateTask].
type TellReplicas = PropagateTask

// TellTrim is the former name of [PropagateTrim].
//
// Deprecated: Use [PropagateTrim].
type TellTrim = PropagateTrim

// Doomed is the former name of [Manager.TrimSlots].
//
// Deprecated: Use [Manager.TrimSlots].
func (m *Manager) Doomed() slot.Set { return m.TrimSlots() }

// Hungry is the former name of [Manager.CanRead].
//
// Deprecated: Use [Manager.CanRead].
func (m *Manager) Hungry() bool { return m.CanRead() }
