package triage

import (
	"crypto/sha256"
	"fmt"
	"hash/crc32"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// Memory is the inherited.txt of a stored corpus: the inputs on which the reference is known to fail as the target does. The reference need not run
// those again. The target still gets every input, and a failure on another input, at an earlier step or with another signature is not remembered.
type Memory struct {
	// Build identifies the reference. If it is empty, nothing is remembered.
	Build string
	// Inherited is keyed by the digest of a failure. It is read-only.
	Inherited map[string]bool
}

// A campaign runs one in recheckEvery remembered failures on the reference anyway. The campaign's seed chooses which.
const recheckEvery = 8

// digestOf returns the key of a finding in [Memory].Inherited: a hash of its failure and of the steps that lead to it. It is empty if the memory
// cannot apply.
func (t *Triage) digestOf(f *caseCause) string {
	empty := t.opts.Memory.Build == "" || len(t.opts.Memory.Inherited) == 0
	if empty || !t.asksReference(f) || f.cause.busy {
		return ""
	}
	c, _ := cut(f.original, f.result)
	_, flags := splitBaselines(t.opts.Flags) // a baseline does not change how the reference fails
	return digestOfSteps(c, t.opts.Memory.Build, flags, f.cause.signature, f.candidate.runSeed(), c.Header.Login, c.Header.TargetOnly)
}

// digestOfSteps hashes the steps of a case together with the given circumstances.
func digestOfSteps(c *scenario.Case, circumstances ...any) string {
	h := sha256.New()
	fmt.Fprintln(h, circumstances...)
	for _, st := range c.Steps() {
		fmt.Fprintln(h, st.Text())
	}
	return fmt.Sprintf("%x", h.Sum(nil)[:16])
}

// recalls reports whether a failure is known to be inherited, and is not due to be checked again.
func (t *Triage) recalls(digest string, seed uint64) bool {
	return t.opts.Memory.Inherited[digest] && (uint64(crc32.ChecksumIEEE([]byte(digest)))+seed)%recheckEvery != 0
}
