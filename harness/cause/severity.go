package cause

import "github.com/slotdiff/slotdiff/internal/harness/causekey"

// Severity ranks a cause by its effect on a client. A lower value is more severe. Its String is one word, and its Title a heading.
type Severity = causekey.Severity

// The severities, from most to least severe.
const (
	SeverityCrash   = causekey.Crash
	SeverityRouting = causekey.Routing
	SeverityData    = causekey.Data
	SeverityType    = causekey.Type
	SeverityMissing = causekey.Missing
	SeverityWording = causekey.Wording
)

// SeverityOf returns the severity of the cause with this key, whether a run or a fuzzer found it.
func SeverityOf(key string) Severity { return causekey.SeverityOf(key) }

// Severity returns the severity of the cause.
func (c Cause) Severity() Severity { return SeverityOf(c.Key()) }
