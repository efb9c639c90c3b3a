// Package cause names what a result shows, with a key that is the same for every occurrence of one bug: the command or
// verb, the class of both answers, the packet and its rule, the invariant, or the crashed function and its assertion. Numbers, keys and names
// are removed. harness/verdict/causekey has the grammar of keys.
//
// It decides no verdict: that is the runner's job.
//
// Limit: differences are grouped by their requests and answers alone. One change can have several causes. Two changes share one if they differ
// alike, or if one shows only after the input of the other.
package cause

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

// Kind says what sort of finding it is.
type Kind string

// The kinds of finding.
const (
	Invariant Kind = "invariant" // the target broke an invariant
)

// Kinds lists every kind in the order in which reports count them.
func Kinds() []Kind {
	return []Kind{causekey.Divergence, causekey.TargetCrash, causekey.TargetHang, Invariant, causekey.OracleCrash, causekey.OracleHang, causekey.OracleCorrupt}
}

// OfOracle reports whether the finding is a fault of the oracle, which says nothing against the target.
func (k Kind) OfOracle() bool { return causekey.OfOracle(string(k)) }

// Cause is what a result shows.
type Cause struct {
	Kind Kind
	// Core names the fault itself. A smaller case that still shows it has the same kind and core.
	Core string
	// Trigger is the last packet or command before the finding, if the core alone would not distinguish two bugs. It is empty for a wrong
	// reply to a command, and for a crash with a known location.
	Trigger string
	// Title describes this occurrence for the user, with its numbers and names.
	Title string
}

// Same reports whether two results show the same fault, whatever was sent.
func (c Cause) Same(d Cause) bool { return c.Kind == d.Kind && c.Core == d.Core }

// Key identifies the fault among all findings.
func (c Cause) Key() string {
	return causekey.Key{Kind: string(c.Kind), Subject: c.Core, After: c.Trigger}.String()
}

// Slug is the key as a file name: its first words, and a digest that keeps two keys apart.
func (c Cause) Slug() string {
	key := c.Key()
	sum := sha256.Sum256([]byte(key))
	var b strings.Builder
	for _, r := range strings.ToLower(key) {
		switch {
		case 'a' <= r && r <= 'z' || '0' <= r && r <= '9':
			b.WriteRune(r)
		case b.Len() > 0 && !strings.HasSuffix(b.String(), "-"):
			b.WriteByte('-')
		}
		if b.Len() >= slugLen {
			break
		}
	}
	return strings.Trim(b.String(), "-") + "-" + hex.EncodeToString(sum[:3])
}

const slugLen = 60
