package campaigntest

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/cases"
	"github.com/slotdiff/slotdiff/fuzz/input/corpus"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

const getFoo = "# A case.\n\n" + casetest.RedirectHeader + `
node a
----

a GET foo
----
`

func parse(t *testing.T, text string) *scenario.Case {
	t.Helper()
	return casetest.Parse(t, "x.case", text)
}

// fake is an engine that records the seeds it is given and finds something in some episodes.
type fake struct {
	t     *testing.T
	seeds []uint64
	finds func(n int) bool // by how many episodes came before
	err   error            // of the second episode
	wait  bool             // until the end of the campaign, from the second episode on
	none  bool             // waits in the first already
	// onWait, if not nil, is called before an episode waits.
	onWait func()
}

func (f *fake) Name() string { return "fake" }

func (f *fake) AllTokens() []string { return []string{"rule:a", "rule:b", "rule:c"} }

func (f *fake) Episode(ctx context.Context, seed uint64) (campaign.Stats, []triage.Candidate, error) {
	n := len(f.seeds)
	f.seeds = append(f.seeds, seed)
	if f.err != nil && n == 1 {
		return campaign.Stats{}, nil, f.err
	}
	if f.wait && n > 0 || f.none {
		if f.onWait != nil {
			f.onWait()
		}
		<-ctx.Done()
		return campaign.Stats{Commands: 7, Packets: 9, Tokens: []string{"rule:b"}}, nil, ctx.Err()
	}
	s := campaign.Stats{
		Commands: 2, Windows: 1, Cut: 1, Masked: 2, Restarts: 3, Tokens: []string{"rule:a"}, Held: map[string]uint64{"some-quirk": 1},
		Digest: sha256.Sum256(fmt.Append(nil, seed)), Case: func() *scenario.Case { return parse(f.t, getFoo) },
	}
	var found []triage.Candidate
	if f.finds != nil && f.finds(n) {
		found = append(found, triage.Candidate{Case: parse(f.t, getFoo), Kind: causekey.Divergence, Note: "GET"})
	}
	return s, found, nil
}

func options(t *testing.T, out *bytes.Buffer) campaign.Options {
	return campaign.Options{
		Seed: 5, Execs: 6, Dir: t.TempDir(), Out: out, Every: time.Hour,
		Triage: triage.Options{
			Oracle: faketest.New(nil), Target: faketest.New(map[string]string{"GET FOO": ":1\r\n"}), Times: 1,
		},
	}
}

func run(t *testing.T, e campaign.Engine, o campaign.Options) *campaign.Summary {
	t.Helper()
	sum, err := campaign.Run(t.Context(), e, o)
	if err != nil {
		t.Fatal(err)
	}
	return sum
}

// Shards split one sequence: together they run each episode once.
func TestShards(t *testing.T) {
	t.Parallel()
	whole := &fake{t: t}
	run(t, whole, options(t, quiet()))
	var parts []uint64
	for i := range 3 {
		o := options(t, quiet())
		var err error
		if o.Shard, err = campaign.ParseShard(fmt.Sprintf("%d/3", i+1)); err != nil {
			t.Fatal(err)
		}
		o.Execs = 2
		e := &fake{t: t}
		run(t, e, o)
		parts = append(parts, e.seeds...)
	}
	slices.Sort(parts)
	want := slices.Sorted(slices.Values(whole.seeds))
	if !slices.Equal(parts, want) || len(slices.Compact(want)) != 6 {
		t.Errorf("%v, want %v", parts, want)
	}
	for _, bad := range []string{"", "0/2", "3/2", "1", "a/b", "1/0"} {
		if _, err := campaign.ParseShard(bad); err == nil {
			t.Errorf("%q is read as a shard", bad)
		}
	}
}

// quiet discards output.
func quiet() *bytes.Buffer { return &bytes.Buffer{} }

// A resumed campaign continues the sequence, and ends with the same totals, stream and findings as an uninterrupted one.
func TestResume(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	o := options(t, quiet())
	whole := &fake{t: t, finds: always}
	want := run(t, whole, o)

	o = options(t, quiet())
	o.Execs = 2
	first := &fake{t: t, finds: always}
	half := run(t, first, o)
	o.Resume, o.Execs = filepath.Join(half.Dir, "state.json"), 6
	second := &fake{t: t, finds: always}
	got := run(t, second, o)

	if !slices.Equal(append(first.seeds, second.seeds...), whole.seeds) {
		t.Errorf("%v then %v, want %v", first.seeds, second.seeds, whole.seeds)
	}
	if got.Stream != want.Stream || got.Stream == "" || got.Totals.Episodes != 6 || got.Totals.Commands != want.Totals.Commands ||
		got.Lives != 2 {
		t.Errorf("%+v, want %+v", got, want)
	}
	if len(got.Findings) != 1 || got.Findings[0].Count != 6 || got.Findings[0].Cause != want.Findings[0].Cause {
		t.Errorf("%+v", got.Findings)
	}
	o.Resume = filepath.Join(o.Dir, "latest")
	if again := run(t, &fake{t: t}, o); again.Dir != half.Dir || again.Lives != 3 || again.Totals.Episodes != 6 {
		t.Errorf("resumed by the link: %+v", again)
	}
	if latest, err := os.Readlink(o.Resume); err != nil || latest != filepath.Base(half.Dir) {
		t.Errorf("latest is %s, %v", latest, err)
	}
	o.Corpus = "another"
	if _, err := campaign.Run(t.Context(), &fake{t: t}, o); err == nil || !strings.Contains(err.Error(), "corpus") {
		t.Errorf("resumed with another corpus: %v", err)
	}

	// A campaign resumes if only the built-in cases have changed, but not if the user's corpus has.
	o.Own = "mine"
	if again := run(t, &fake{t: t}, o); again.Lives != 4 || again.Corpus != "another" {
		t.Errorf("resumed by another release: %+v", again)
	}
	o.Corpus = "a third"
	if again := run(t, &fake{t: t}, o); again.Lives != 5 {
		t.Errorf("resumed by a third release: %+v", again)
	}
	o.Corpus, o.Own = "a fourth", "not mine"
	if _, err := campaign.Run(t.Context(), &fake{t: t}, o); err == nil || !strings.Contains(err.Error(), "corpus") {
		t.Errorf("resumed with another corpus of the user's: %v", err)
	}
}

// Equal seeds give equal streams and digests of findings, byte for byte.
func TestSameSeedSameStream(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	list := seeds(t)
	var texts, streams []string
	for range 2 {
		o := options(t, quiet())
		o.Execs, o.Corpus = 3, corpus.Digest(list)
		env := campaign.Env{Oracle: o.Triage.Oracle, Target: o.Triage.Target, Corpus: list}
		e, err := cases.New(env, 3)
		if err != nil {
			t.Fatal(err)
		}
		var text bytes.Buffer
		for i := range uint64(20) {
			for _, c := range e.Mutants(campaign.EpisodeSeed(5, i)) {
				text.Write(scenario.Format(c))
			}
		}
		texts = append(texts, text.String())
		streams = append(streams, run(t, e, o).Stream)
	}
	if texts[0] != texts[1] || len(texts[0]) < 1000 {
		t.Error("equal seeds give other mutants")
	}
	if streams[0] != streams[1] || streams[0] == "" {
		t.Errorf("%q, %q", streams[0], streams[1])
	}
}

// seeds are small cases that the fake servers survive.
func seeds(t *testing.T) []*scenario.Case {
	t.Helper()
	var out []*scenario.Case
	for i, more := range []string{"a SET k v\n----\n", "a GET k\n----\n\na DBSIZE\n----\n", "a PING\n----\n"} {
		c := parse(t, getFoo+"\n"+more)
		c.Path = fmt.Sprintf("x/%c.case", 'a'+i)
		out = append(out, c)
	}
	return out
}

// A campaign writes a state, a summary with its coverage, a log with the contract's fields, the findings and a corpus.
func TestEvidence(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	var out bytes.Buffer
	o := options(t, &out)
	sum := run(t, &fake{t: t, finds: func(n int) bool { return n == 2 }}, o)
	if sum.ExitCode != 1 || len(sum.Findings) != 1 || sum.Totals.Held["some-quirk"] != 6 || sum.Kept != 1 {
		t.Errorf("%+v", sum)
	}
	g := sum.Findings[0]
	for _, name := range []string{"state.json", "summary.json", "log.jsonl"} {
		if st, err := os.Stat(filepath.Join(sum.Dir, name)); err != nil || st.Size() == 0 {
			t.Errorf("%s: %v", name, err)
		}
	}
	if latest, err := os.Readlink(filepath.Join(o.Dir, "latest")); err != nil || latest != filepath.Base(sum.Dir) {
		t.Errorf("latest is %s, %v", latest, err)
	}
	entries, err := corpus.Read(filepath.Join(sum.Dir, "corpus"))
	if err != nil || len(entries) != 1 || !slices.Equal(entries[0].Tokens, []string{"rule:a"}) {
		t.Errorf("corpus: %v %v", entries, err)
	}
	text := setuptest.Read(t, filepath.Join(sum.Dir, "log.jsonl"))
	var line evidence.Line
	setuptest.Decode(t, text, &line)
	if line.ReplayCmd != g.Replay || line.OutputDigest != g.Digest || line.Outcome != "fail" || line.ReasonCode == "" || line.Seed != 5 {
		t.Errorf("%+v", line)
	}
	for _, ref := range line.ArtifactRefs {
		if _, err := os.Stat(filepath.Join(sum.Dir, ref)); err != nil {
			t.Error(err)
		}
	}
	for _, want := range []string{
		"coverage of rules that reject a packet: 1 of 3 (33 %), not b, c", "held back: 6 inputs (6 some-quirk)",
		"6 streams ended early", "excused by masks: 12 answers", "18 servers were restarted", "CHANGED GET: :1, not $-1", "seen    once;",
		g.Replay,
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is not in\n%s", want, out.String())
		}
	}
	if strings.Contains(out.String(), ": 0 answers") {
		t.Errorf("an excuse that was never used has a line:\n%s", out.String())
	}
}

// Every way in which a campaign ends has its exit code. [TestEndsWithItsTime] has the end by time.
func TestEnds(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	for _, tc := range []struct {
		what     string
		engine   *fake
		change   func(*campaign.Options)
		episodes int
		code     int
	}{
		{"nothing found", &fake{}, nil, 6, 0},
		{"a finding", &fake{finds: func(n int) bool { return n == 0 }}, nil, 6, 1},
		{
			"until a finding", &fake{finds: func(n int) bool { return n == 0 }, wait: true},
			func(o *campaign.Options) { o.UntilFinding = true }, 1, 1, // no episode begins while the finding awaits its verdict
		},
		{"a known one", &fake{finds: always}, func(o *campaign.Options) {
			o.Triage.Known = func(cause.Cause, oracle.Identity) (string, bool) { return "by design", true }
		}, 6, 0},
		{"the oracle's fault", &fake{finds: always}, func(o *campaign.Options) {
			o.Triage.Oracle, o.Triage.Target = faketest.New(map[string]string{"GET FOO": "die"}), faketest.New(nil)
		}, 6, 2},
		{"not confirmed", &fake{finds: always}, func(o *campaign.Options) { o.Triage.Target = faketest.New(nil) }, 6, 2},
		{"one at a time", &fake{finds: always}, func(o *campaign.Options) { o.Serial = true }, 6, 1},
	} {
		t.Run(tc.what, func(t *testing.T) {
			tc.engine.t = t
			o := options(t, quiet())
			if tc.change != nil {
				tc.change(&o)
			}
			sum := run(t, tc.engine, o)
			if sum.ExitCode != tc.code || len(tc.engine.seeds) != tc.episodes {
				t.Errorf("exit code %d after %d episodes, want %d after %d: %+v", sum.ExitCode, len(tc.engine.seeds), tc.code, tc.episodes,
					sum.Findings)
			}
		})
	}
}

// A campaign whose time runs out in its second episode passes. The clock is virtual, so the first episode always fits.
func TestEndsWithItsTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		engine, o := &fake{t: t, wait: true}, options(t, quiet())
		o.Duration = 50 * time.Millisecond
		if sum := run(t, engine, o); sum.ExitCode != 0 || len(engine.seeds) != 2 {
			t.Errorf("exit code %d after %d episodes, want 0 after 2: %+v", sum.ExitCode, len(engine.seeds), sum.Findings)
		}
	})
}

// An engine error ends the campaign and names the episode. Earlier results are kept.
func TestEngineError(t *testing.T) {
	t.Parallel()
	broken := errors.New("socket: broken")
	sum, err := campaign.Run(t.Context(), &fake{t: t, err: broken}, options(t, quiet()))
	if !errors.Is(err, broken) || !strings.Contains(err.Error(), "fake: episode 1: ") || sum.Totals.Episodes != 1 {
		t.Errorf("%v, %+v", err, sum)
	}
}

// An interrupted campaign says so, and its state has only complete episodes.
func TestInterrupt(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	e := &fake{t: t, wait: true, onWait: cancel}
	sum, err := campaign.Run(ctx, e, options(t, quiet()))
	if err != nil || !sum.Interrupted || sum.Totals.Episodes != 1 || sum.ExitCode != 3 {
		t.Errorf("%v, %+v", err, sum)
	}
}

// An episode that was cut off counts in the summary but not in the state, so a resume repeats it.
func TestCutOff(t *testing.T) {
	var out bytes.Buffer
	o := options(t, &out)
	o.Execs, o.Duration = 0, 50*time.Millisecond
	sum := run(t, &fake{t: t, none: true}, o)
	if got := sum.Totals; got.Episodes != 0 || got.Commands != 7 || got.Packets != 9 ||
		sum.Partial != (campaign.Partial{Commands: 7, Packets: 9}) || sum.ExitCode != 0 {
		t.Errorf("%+v", sum)
	}
	if c := sum.Coverage; len(c) != 1 || c[0].Reached != 1 {
		t.Errorf("coverage %+v", c)
	}
	for _, want := range []string{
		"0 episodes, 7 commands, 9 packets", "of these, 7 commands and 9 packets belong to episodes that were cut off",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is not in\n%s", want, out.String())
		}
	}
	o.Resume, o.Duration, o.Execs = sum.Dir, 0, 1
	if again := run(t, &fake{t: t}, o); again.Totals.Commands != 2 || again.Totals.Packets != 0 || again.Partial != (campaign.Partial{}) {
		t.Errorf("resumed: %+v", again)
	}
}

// JSON output is one object a line, the summary last.
func TestJSON(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	var out bytes.Buffer
	o := options(t, &out)
	o.JSON, o.Every = true, time.Millisecond
	run(t, &fake{t: t, finds: always}, o)
	last := ""
	for line := range bytes.Lines(out.Bytes()) {
		var v struct {
			Type string `json:"type"`
		}
		if err := json.Unmarshal(line, &v); err != nil || v.Type == "" {
			t.Fatalf("%s: %v", line, err)
		}
		last = v.Type
	}
	if last != "summary" || !bytes.Contains(out.Bytes(), []byte(`"type":"finding"`)) {
		t.Errorf("ends with %q\n%s", last, out.String())
	}
}

// The most severe causes are confirmed first, and lead the summary.
func TestMostSevereFirst(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	var out bytes.Buffer
	o := options(t, &out)
	o.Execs, o.Serial = 1, true
	reference, target := map[string]string{"GET FOO": "-MOVED 1 127.0.0.1:1\r\n"}, map[string]string{}
	var found []triage.Candidate
	for letter := 'A'; letter <= 'T'; letter++ {
		name := "X" + string(letter)
		reference[name], target[name] = "+OK\r\n", "-ERR unknown command\r\n"
		c := parse(t, strings.Replace(getFoo, "GET foo", name, 1))
		found = append(found, triage.Candidate{Case: c, Kind: causekey.Divergence, Key: "divergence " + name + ": -ERR unknown command"})
	}
	const routing = "divergence GET: nil, not -MOVED"
	found = append(found, triage.Candidate{Case: parse(t, getFoo), Kind: causekey.Divergence, Key: routing})
	o.Triage.Oracle, o.Triage.Target, o.Triage.ReduceBudget = faketest.New(reference), faketest.New(target), time.Nanosecond
	sum := run(t, finding(found), o)
	text := out.String()
	if len(sum.Findings) != 21 || sum.Findings[0].Cause != routing {
		t.Fatalf("%d findings\n%s", len(sum.Findings), text)
	}
	if strings.Count(text, "found divergence") != 15 || strings.Index(text, "found "+routing) != strings.Index(text, "found ") {
		t.Errorf("want 15 findings to be announced, the wrong routing first\n%s", text)
	}
	summary := regexp.MustCompile(`(?s)CHANGED GET: .*CHANGED XA: .* XI and 11 more\n`)
	end := strings.LastIndex(text, "CHANGED GET: ")
	if !summary.MatchString(text[end:]) || strings.Count(text[end:], "  replay  ") != 2 {
		t.Errorf("want the wrong routing, and then one entry for all missing commands\n%s", text)
	}
	if strings.Count(text[:end], "  replay  ") != 2 {
		t.Errorf("want the same two entries to be printed before the end\n%s", text)
	}
}

// finding is an engine that reports the same in every episode.
type finding []triage.Candidate

func (finding) Name() string { return "finding" }

func (f finding) Episode(context.Context, uint64) (campaign.Stats, []triage.Candidate, error) {
	return campaign.Stats{Commands: 1}, slices.Clone(f), nil
}

// slowEngine takes a minute for each episode.
type slowEngine struct{}

func (slowEngine) Name() string { return "slow" }

func (slowEngine) Episode(ctx context.Context, _ uint64) (campaign.Stats, []triage.Candidate, error) {
	select {
	case <-time.After(time.Minute):
	case <-ctx.Done():
	}
	return campaign.Stats{Commands: 1}, nil, ctx.Err()
}

// Only the first episode may run beyond the duration, by up to half of it.
func TestOvertime(t *testing.T) {
	for duration, want := range map[time.Duration]struct {
		took time.Duration
		code int
	}{30 * time.Second: {45 * time.Second, 0}, 50 * time.Second: {time.Minute, 0}, 90 * time.Second: {90 * time.Second, 0}} {
		synctest.Test(t, func(t *testing.T) {
			o := options(t, quiet())
			o.Execs, o.Duration = 0, duration
			if sum := run(t, slowEngine{}, o); sum.TookMS != want.took.Milliseconds() || sum.ExitCode != want.code {
				t.Errorf("--max-time %v: exit code %d after %d ms", duration, sum.ExitCode, sum.TookMS)
			}
		})
	}
}
