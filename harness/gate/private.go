package gate

import (
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// MarkPrivate notes which failures of a result may be in a released build, and so must stay out of public output. Without a live reference that could
// be any failure, so on a person's machine none is marked unless the user has asked to omit them.
func (s *Suite) MarkPrivate(res *verdict.Result) {
	if !s.ReferenceKind().IsLive() && !evidence.HidesShipped(false) {
		res.Private = nil
		return
	}
	res.Private = append(res.Private, judge.Private(register.Of(s.Oracle, s.Target), res, s.ReferenceKind())...)
}
