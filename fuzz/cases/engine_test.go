package cases_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/cases"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

func suite(t *testing.T) []*scenario.Case {
	t.Helper()
	return casetest.Load(t, os.DirFS("../../cases"))
}

// The suite is the corpus, and an empty corpus is an error.
func TestSeeds(t *testing.T) {
	t.Parallel()
	e, err := cases.New(campaign.Env{Corpus: suite(t)}, 0)
	if err != nil {
		t.Fatal(err)
	}
	if e.Seeds() < 100 {
		t.Errorf("%d cases are mutated", e.Seeds())
	}
	if _, err := cases.New(campaign.Env{}, 0); err == nil {
		t.Error("an engine without cases")
	}
	for _, c := range suite(t) {
		if c.Name() == "cluster/slot_stats_enabled" {
			if _, err := cases.New(campaign.Env{Corpus: []*scenario.Case{c}}, 0); err == nil {
				t.Error("metrics of slots are compared")
			}
		}
	}
}

// Mutants are valid cases, differ from each other and from their seeds, and never stop a server.
func TestMutants(t *testing.T) {
	t.Parallel()
	e, err := cases.New(campaign.Env{Corpus: suite(t)}, 8)
	if err != nil {
		t.Fatal(err)
	}
	steps := func(c *scenario.Case) string {
		var b strings.Builder
		for _, st := range c.Steps() {
			b.WriteString(st.Text() + "\n")
		}
		return b.String()
	}
	known := map[string]bool{}
	for _, c := range suite(t) {
		known[steps(c)] = true
	}
	fresh, all := 0, 0
	for seed := range uint64(40) {
		mutants := e.Mutants(seed)
		if len(mutants) != 8 {
			t.Fatalf("seed %d: %d mutants", seed, len(mutants))
		}
		for _, c := range mutants {
			all++
			if err := verb.Check(c); err != nil {
				t.Errorf("seed %d: %v", seed, err)
			}
			if text := steps(c); !known[text] {
				known[text] = true
				fresh++
			}
			for _, st := range c.Steps() {
				if what := verb.Describe(c, st); what == "SHUTDOWN" || what == "DEBUG SEGFAULT" || what == "DEBUG SLEEP" ||
					what == "COMMAND" || strings.Contains(what, `\x00`) || what == "INFO" && !strings.Contains(st.Text(), " | ") {
					t.Errorf("seed %d: %s", seed, st.Text())
				}
				for _, w := range st.Words {
					key, value, _ := w.KeyValue()
					if long, err := time.ParseDuration(value.String()); (key == "within" || key == "for") && err == nil &&
						long > 3*time.Second {
						t.Errorf("seed %d: %s waits for longer than a server takes to come up", seed, st.Text())
					}
				}
			}
		}
	}
	if fresh < all*9/10 {
		t.Errorf("%d of %d mutants are new", fresh, all)
	}
}

// Fields after a pipe narrow what is compared, and not what a server sends. Only arguments do.
func TestMutantsDoNotAskForTheCommandTable(t *testing.T) {
	t.Parallel()
	c := casetest.Parse(t, "x.case", "node a\n----\nok\n\na COMMAND | get set\n----\n\na COMMAND DOCS | get\n----\n\na COMMAND DOCS get\n----\n")
	e, err := cases.New(campaign.Env{Corpus: []*scenario.Case{c}}, 64)
	if err != nil {
		t.Fatal(err)
	}
	narrowed := 0
	for _, m := range e.Mutants(1) {
		for _, st := range m.Steps() {
			words, _ := st.Pipe()
			switch what := verb.Describe(m, st); {
			case what == "COMMAND" || what == "COMMAND DOCS" && len(words) == 2:
				t.Errorf("a mutant has %s", st.Text())
			case what == "COMMAND DOCS":
				narrowed++
			}
		}
	}
	if narrowed == 0 {
		t.Error("no mutant asks for the documentation of one command")
	}
}

// A node's random id must not decide an epoch collision with a puppet, and the puppet is to win some and lose some.
func TestPuppetsOfMutantsHaveExtremeIDs(t *testing.T) {
	t.Parallel()
	c := casetest.Parse(t, "x.case", "node a\n----\nok\n\npuppet p\n----\nok\n\np dial a\n----\nok\n\np send PING\n----\nok\n")
	e, err := cases.New(campaign.Env{Corpus: []*scenario.Case{c}}, 16)
	if err != nil {
		t.Fatal(err)
	}
	prefixes := map[string]bool{}
	for _, m := range e.Mutants(1) {
		for _, st := range m.Steps() {
			if id, _ := st.Option("id"); st.Actor == "puppet" {
				prefixes[fmt.Sprintf("%.8s", id)] = true
			}
		}
	}
	if len(prefixes) != 2 || !prefixes["00000000"] || !prefixes["ffffffff"] {
		t.Errorf("the ids begin with %v", prefixes)
	}
}
