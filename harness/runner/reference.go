package runner

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
)

// Cases are recorded from Redis 8.6.3. If that is the oracle, the recording is compared too. Any other oracle is a foreign reference, and the target
// is compared with that oracle alone. The recorded answer then only lets a wait end early. If the reference never gives the recorded answer, the
// target must reach the reference's last answer.

// A substitute is a foreign reference that the user has not chosen: another patch release that runs because 8.6.3 is not available. What has changed
// in the substitute must not fail the target. So at the first step in which the substitute departs from the recording and the target does not follow
// it, the run is discarded, and the case runs against the recording.

// substituted reports whether the oracle is another patch release that runs only because the release that the case was recorded from is not
// available.
func (r *run) substituted() bool {
	return r.cfg.Substitute && r.cfg.referenceKind() != refkind.OtherBuild && r.foreign && r.c.Header.Recorded == oracle.RecordedRelease().Short()
}

// runRecorded runs a case against its recording. It is for an oracle that only stands in for the recorded release, and has not answered as
// recorded. changed says how its answer differed.
func runRecorded(ctx context.Context, p prepared, cfg attempt, changed string) *verdict.Result {
	cfg.Oracle, cfg.Reused = nil, nil
	res := runOnce(ctx, p, cfg)
	res.Changed = changed
	return res
}

// isForeign reports whether d is a foreign reference, whose answers need not match the case's recording. That is so if d, or the server that the
// case was recorded from, is not Redis 8.6.3.
func isForeign(c *scenario.Case, d oracle.Driver) bool {
	if d == nil {
		return false
	}
	recorded := oracle.RecordedRelease()
	return !d.Identity().SameRelease(recorded) || c.Header.Recorded != "" && !oracle.ParseShort(c.Header.Recorded).SameRelease(recorded)
}

// foreignSlowdown multiplies a case's deadline if the reference is not the server that the case was recorded from, because every wait may then time
// out.
const foreignSlowdown = 4

// comparesWithOthers reports whether the recorded answers of other references apply to a case. They do not if the case is for the target alone, or is
// about one particular server.
func (r *run) comparesWithOthers() bool {
	h := &r.c.Header
	return !h.TargetOnly && !h.OwnAnswers && h.Reference == ""
}

// openRecordings gives the judge the recordings of other real servers whose answers the target may give too ([Config].Any and [Config].Like).
func (r *run) openRecordings() {
	if r.cfg.Target == nil || !r.comparesWithOthers() {
		return
	}
	if r.cfg.Any != nil {
		r.judge.AllowAny(r.cfg.Any(r.c.Case), r.cfg.Target.Identity())
	}
	if r.cfg.Like != nil {
		r.judge.AllowLike(r.cfg.Like(r.c.Case))
	}
}

// referenceLacks returns the features that the case needs and the reference does not have.
func (r *run) referenceLacks() feature.Set {
	if r.cfg.ReferenceLacks == 0 || !r.comparesWithOthers() {
		return 0
	}
	return r.plan.Needs & r.cfg.ReferenceLacks
}
