package triage

import (
	"crypto/sha256"
	"fmt"
	"hash/crc32"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// Memory says on which inputs a reference is known to fail as the target does. It spares the reference those runs, and nothing else: the
// target still gets every input, and another input, an earlier step or another signature is another failure.
type Memory struct {
	// Build identifies the reference. If it is empty, nothing is remembered.
	Build string
	// Inherited is by the digest of a failure. It is not changed.
	Inherited map[string]bool
}

// recheckEvery is how many remembered failures there are for each about which a campaign asks again. Its seed chooses them.
const recheckEvery = 8

// digestOf identifies the failure of a finding, with the steps that lead to it. It is empty if that cannot be remembered.
func (t *Triage) digestOf(f *finding) string {
	if t.opts.Memory.Build == "" || !t.asksReference(f) || f.cause.busy {
		return ""
	}
	c, _ := cut(f.original, f.result)
	return digestOfSteps(c, t.opts.Memory.Build, t.opts.Flags, f.cause.signature, f.candidate.runSeed(), c.Header.Login, c.Header.TargetOnly)
}

// digestOfSteps identifies the steps of a case under some circumstances.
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
	return t.register.Recalls(digest) && (uint64(crc32.ChecksumIEEE([]byte(digest)))+seed)%recheckEvery != 0
}

// remember notes what the reference has done with the input of a failure. Unless it has failed every time, a later target could fail more
// often, so it has to be asked again.
func (t *Triage) remember(digest string, f *finding) {
	if digest != "" && !f.tally.OutOfTime {
		t.register.Learn(digest, f.ruled.IsInherited() && f.tally.Shared >= max(1, f.tally.Runs, f.tally.Controls))
	}
}

// Learned returns what is to be added to [Memory].Inherited.
func (t *Triage) Learned() map[string]bool { return t.register.Learned() }
