package command

import "github.com/slotdiff/slotdiff/node/repl"

// SetJournal is the former name of [Engine.SetAOF].
//
// Deprecated: Use [Engine.SetAOF].
func (e *Engine) SetJournal(on bool) { e.SetAOF(on) }

// AppendJournal is the former name of [Engine.AppendAOF].
//
// Deprecated: Use [Engine.AppendAOF].
func (e *Engine) AppendJournal(b []byte) []byte { return e.AppendAOF(b) }

// Follower is the former name of [Engine.ReplicaLink].
//
// Deprecated: Use [Engine.ReplicaLink].
func (e *Engine) Follower() *repl.Replica { return e.ReplicaLink() }

// SourceHungry is the former name of [Engine.CanReadSource].
//
// Deprecated: Use [Engine.CanReadSource].
func (e *Engine) SourceHungry() bool { return e.CanReadSource() }

// SaveGivenUp is the former name of [Engine.SaveCanceled].
//
// Deprecated: Use [Engine.SaveCanceled].
func (e *Engine) SaveGivenUp() { e.SaveCanceled() }

// RewriteGivenUp is the former name of [Engine.RewriteCanceled].
//
// Deprecated: Use [Engine.RewriteCanceled].
func (e *Engine) RewriteGivenUp() { e.RewriteCanceled() }
