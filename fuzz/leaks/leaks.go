// Package leaks is the engine of `slotdiff fuzz leaks`. It sends the solo episodes of package busgen to the bundled node inside this process, and
// samples the process's resources. The node must not panic, send an invalid packet or leak. Whether its answers are right is left to package bus.
//
// Invariant: the node is reset before each sample, so any growth from sample to sample is a leak. No baseline accepts one.
package leaks

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// Engine is a [campaign.Engine] whose episode sends mutated packets to the bundled node, and fails if the process leaks memory,
// goroutines or files.
type Engine struct {
	// Packets is the number of packets that an episode sends.
	Packets uint64
	// Progress receives a line for each sample. It must not be nil.
	Progress io.Writer
	// Socket runs the whole node, and not only its core.
	Socket bool
}

// Name implements [campaign.Engine].
func (*Engine) Name() string { return "leaks" }

// CountsSeeds implements [campaign.Counting].
func (*Engine) CountsSeeds() {}

// Episode implements [campaign.Engine].
func (e *Engine) Episode(ctx context.Context, seed uint64) (stats campaign.Stats, found []triage.Candidate, err error) {
	l, run := &leak{Engine: *e, seed: seed}, e.inProcess
	if e.Socket {
		run = e.overSocket
	}
	l.samples, l.err = run(ctx, seed)
	if n := len(l.samples); n > 0 {
		stats.Packets = l.samples[n-1].Packets
	}
	if ctx.Err() != nil {
		return stats, nil, ctx.Err()
	}
	if l.err == nil {
		l.err = flat(l.samples)
	}
	if l.err != nil {
		found = append(found, triage.Candidate{Subject: l})
	}
	return stats, found, nil
}

// leak is a check that has failed. It is a [triage.Subject].
type leak struct {
	Engine
	seed    uint64
	samples []sample
	err     error
}

// Cause implements [triage.Subject]. A leak counts as a crash, because it ends in one.
func (l *leak) Cause() cause.Cause {
	first, _, _ := strings.Cut(l.err.Error(), "\n")
	return cause.Cause{Kind: causekey.TargetCrash, Core: safetext.Fold(first), Title: first}
}

// Investigate implements [triage.Subject].
func (l *leak) Investigate(_, _ context.Context, _ int) (*triage.Investigation, error) {
	var text []byte
	for _, s := range l.samples {
		text = fmt.Appendln(text, s)
	}
	words := []string{"fuzz", "leaks", "--seed", strconv.FormatUint(l.seed, 10), "--execs", strconv.FormatUint(l.Packets, 10)}
	if l.Socket {
		words = append(words, "--socket")
	}
	file := evidence.File{Name: "samples.txt", Data: fmt.Appendln(text, l.err)}
	return &triage.Investigation{
		Finding: triage.Finding{Confirmed: 1, Times: 1}, Result: triage.ResultOf(l, sha256.Sum256(file.Data), time.Now()),
		Files: []evidence.File{file}, Replay: func(string) string { return evidence.CommandLine(words...) },
	}, nil
}
