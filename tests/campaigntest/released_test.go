package campaigntest

import (
	"bytes"
	"compress/gzip"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/corpus"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
)

type namedEngine struct {
	*fake
	name string
}

func (e namedEngine) Name() string { return e.name }

// namedDriver has the identity that a state.json spells out.
type namedDriver struct {
	oracle.Driver
	text string
}

func (d namedDriver) Identity() oracle.Identity {
	parts := strings.SplitN(d.text, ", ", 3)
	id := oracle.ParseShort(parts[0])
	id.How, id.Source = oracle.How(parts[1]), parts[2]
	return id
}

func gunzip(t *testing.T, name string) []byte {
	t.Helper()
	r, err := gzip.NewReader(bytes.NewReader(setuptest.Read(t, name)))
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// The fixtures are the state.json files that release 4056f66 wrote for `slotdiff fuzz ENGINE --execs 1`.
func TestReleasedCampaignsResume(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		engine            string
		commands, packets uint64
		findings          int
	}{{"bus", 0, 24502, 1}, {"cases", 9, 2, 0}, {"commands", 50046, 0, 0}} {
		text := gunzip(t, "testdata/4056f66/"+tc.engine+".json.gz")
		var servers struct{ Oracle, Target string }
		setuptest.Decode(t, text, &servers)
		o := options(t, quiet())
		o.Resume, o.Execs, o.Corpus, o.Own = t.TempDir(), 2, "today's cases", corpus.Digest(nil)
		o.Triage.Oracle, o.Triage.Target = namedDriver{text: servers.Oracle}, namedDriver{text: servers.Target}
		setuptest.Write(t, filepath.Join(o.Resume, "state.json"), text)
		e := &fake{t: t}
		sum := run(t, namedEngine{e, tc.engine}, o)
		if !slices.Equal(e.seeds, []uint64{campaign.EpisodeSeed(1, 1)}) {
			t.Errorf("%s: ran the seeds %v, want only that of episode 1", tc.engine, e.seeds)
		}
		if got := sum.Totals; got.Commands != tc.commands+2 || got.Packets != tc.packets || len(sum.Findings) != tc.findings {
			t.Errorf("%s: %d commands, %d packets, %d findings", tc.engine, got.Commands, got.Packets, len(sum.Findings))
		}
	}
}
