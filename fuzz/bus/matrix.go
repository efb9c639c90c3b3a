package bus

import (
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/hazard/twin"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/packetmatrix"
	"github.com/slotdiff/slotdiff/harness/verdict"
	outcomes "github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// This file decides which packets of the packet matrix (the sheets in cases/packets) go to which side. The recorded answers of Redis say which
// packets are unsafe; the model's prediction is never used for that. Fuzz garbage sends none of these packets, because the matrix needs a handshake
// and CLUSTER NODES.

// sendSafeMatrix sends both sides the packets of the packet matrix that Redis survives, and compares the answers.
func (e *Engine) sendSafeMatrix(ctx context.Context, b *batch) []result {
	if e.garbage {
		return nil
	}
	sheets, err := packetmatrix.Safe()
	if err != nil {
		return []result{{err: err}}
	}
	var jobs []sheetJob
	for _, sheet := range sheets {
		jobs = append(jobs, sheetJob{sheet: sheet, packets: packetmatrix.Packets(sheet), check: sameAnswers})
	}
	if why := e.cannotCompareMatrix(); why != "" {
		return []result{leftOut(why, jobs...)}
	}
	defer holdModelToRecording(ctx, sheets)
	return e.runSheets(ctx, b, jobs)
}

// cannotCompareMatrix returns why the answers of the matrix would show nothing new, or "".
func (e *Engine) cannotCompareMatrix() outcomes.Outcome {
	lacksViews := e.gaps.uncounted && e.referenceKind() != refkind.OtherBuild // without packet counts, every link would seem lost
	switch {
	case e.env.Baseline.AllowsUnrecorded():
		return outcomes.BuiltInBaseline
	case len(e.lanes) == 0 || lacksViews:
		return outcomes.Unavailable
	}
	return ""
}

// holdModelToRecording runs sheets on the model, which is the bundled node's core. Package twin makes a finding of each packet on which the model
// disagrees with the recording of Redis. The model runs after the servers, because a real node with the same bug shows that bug more plainly.
func holdModelToRecording(ctx context.Context, sheets []*scenario.Case) {
	triage.AwaitVerdicts(ctx)
	for _, sheet := range sheets {
		for range twin.Frames(sheet) { // only the findings that twin records matter
			if ctx.Err() != nil {
				return
			}
		}
	}
}

// sendUnsafeMatrix sends the packets that are unsafe for Redis. The target must survive them, and between two builds it must also answer as the
// reference does. failed names the known bugs that the target has shown already.
func (e *Engine) sendUnsafeMatrix(ctx context.Context, b *batch, failed []string) []result {
	if e.garbage {
		return nil
	}
	sheets, err := packetmatrix.Unsafe()
	if err != nil {
		return []result{{err: err}}
	}
	var defined, undefined []sheetJob
	for _, sheet := range sheets {
		packets := packetmatrix.Packets(sheet)
		defined = append(defined, sheetJob{sheet: sheet, packets: slices.DeleteFunc(slices.Clone(packets), isUndefined)})
		undefined = append(undefined, sheetJob{sheet: sheet, packets: slices.DeleteFunc(packets, isDefined)})
	}
	defer holdModelToRecording(ctx, sheets)
	if e.referenceKind() != refkind.OtherBuild || e.cannotCompareMatrix() != "" || !e.asksReference() {
		avoided := e.steer.detour().Rules
		jobs, repeats := splitJobs(slices.Concat(defined, undefined), func(sheet *scenario.Case, packet *scenario.Step) bool {
			return slices.Contains(failed, packetmatrix.BugOf(packet)) || repeatsStaleRead(sheet, packet, avoided)
		})
		return append(e.runSheets(ctx, b, jobs), leftOut(outcomes.Held, repeats...))
	}
	return append(e.runSheets(ctx, b, withCheck(defined, sameAnswers)), e.compareUndefined(ctx, b, undefined)...)
}

// compareUndefined sends two builds the packets that make Redis read beyond the packet's end. The target must survive them only if the reference
// does, and answer alike only if the reference's own answers repeat; see [Engine.checkForUndefined].
func (e *Engine) compareUndefined(ctx context.Context, b *batch, jobs []sheetJob) []result {
	check, survives := e.checkForUndefined(ctx, jobs)
	if !survives && ctx.Err() == nil { // running out of time is not a failure of the reference
		return []result{leftOut(outcomes.ReferenceStops, jobs...)}
	}
	return e.runSheets(ctx, b, withCheck(jobs, check))
}

// isDefined reports whether the bytes of an unsafe packet decide what Redis does with it. For the other unsafe packets, Redis crashes, hangs or reads
// memory beyond the packet.
func isDefined(packet *scenario.Step) bool {
	return slices.Contains(packet.Expect, packetmatrix.Corrupts)
}

func isUndefined(packet *scenario.Step) bool { return !isDefined(packet) }

// checkForUndefined runs the reference against itself on the packets that make Redis read beyond their end. If the reference reads beyond them too,
// its answers depend on stale memory, and may be equal only by chance. So a single difference keeps all these answers from being compared.
func (e *Engine) checkForUndefined(ctx context.Context, jobs []sheetJob) (check sheetCheck, survives bool) {
	cfg := e.sheetConfig(nil, bothSurvive)
	cfg.Target = cfg.Oracle
	check = sameAnswers
	for _, job := range withCheck(jobs, bothSurvive) {
		for _, step := range runner.Run(ctx, job.cut(job.packets), cfg).Steps {
			if step.Faulty() {
				return check, false
			} else if step.Verdict != verdict.Pass {
				check = bothSurvive
			}
		}
	}
	return check, true
}

// repeatsStaleRead reports whether a packet makes Redis read beyond its end under one of the rules that solo episodes avoid. The target has then
// shown a bug under that rule, or its baseline names one. The case of such a bug prepares the memory that is read. Here stale memory decides, so
// the same bug would break the target only by chance, and the reference could survive the same packet.
func repeatsStaleRead(sheet *scenario.Case, packet *scenario.Step, avoided map[string]bool) bool {
	if len(avoided) == 0 || !slices.Contains(packet.Expect, packetmatrix.ReadsBeyond) {
		return false
	}
	rule := twin.Judge(packetmatrix.Only(sheet, packet))
	return rule != "" && avoided[rule]
}

// splitJobs splits jobs in two: taken has the packets for which takes is true, and rest has all other packets.
func splitJobs(jobs []sheetJob, takes func(sheet *scenario.Case, packet *scenario.Step) bool) (rest, taken []sheetJob) {
	for _, job := range jobs {
		kept, known := sheetJob{sheet: job.sheet, check: job.check}, sheetJob{sheet: job.sheet}
		for _, packet := range job.packets {
			if takes(job.sheet, packet) {
				known.packets = append(known.packets, packet)
			} else {
				kept.packets = append(kept.packets, packet)
			}
		}
		rest, taken = append(rest, kept), append(taken, known)
	}
	return rest, taken
}

func withCheck(jobs []sheetJob, check sheetCheck) (out []sheetJob) {
	for _, job := range jobs {
		if job.check = check; len(job.packets) > 0 {
			out = append(out, job)
		}
	}
	return out
}

// leftOut counts the packets of jobs that do not run.
func leftOut(why outcomes.Outcome, jobs ...sheetJob) (r result) {
	for _, job := range jobs {
		r.Ruled.Add(why, len(job.packets))
	}
	return r
}

// runSheets sends the packets of each job in strict mode, and again in hardened mode if the target is the bundled node.
func (e *Engine) runSheets(ctx context.Context, b *batch, jobs []sheetJob) []result {
	if feature.IsBundled(e.env.Target.Identity()) {
		for _, job := range slices.Clone(jobs) {
			job.hardened = true
			jobs = append(jobs, job)
		}
	}
	results := make([]result, len(jobs))
	for i := range jobs { // each job counts as stopped until it has run, in case the campaign ends first
		results[i] = leftOut(outcomes.Stopped, jobs[i])
	}
	forEach(ctx, make([]struct{}, e.parallel), len(jobs), func(_ struct{}, i int) { results[i] = e.runSheet(ctx, b, jobs[i]) })
	return results
}
