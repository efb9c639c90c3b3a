package cause

import "github.com/slotdiff/slotdiff/harness/verdict/causekey"

// Severity returns the severity of the cause.
func (c Cause) Severity() causekey.Severity { return causekey.SeverityOf(c.Key()) }
