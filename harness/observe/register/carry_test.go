package register

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict/failure"
)

func TestWhatTheNextProcessMustKnow(t *testing.T) {
	crash, check := failure.Crash("signal 11 in f < g"), failure.Invariant("the epoch went back")
	unfinished := func(c *Carrier) { c.Entries.Open(Entry{Kind: KindCase, Input: "a.case"}) }
	blame := func(c *Carrier) { c.Main.Stand(crash, Blamed); c.Main.Report(crash) }
	for name, row := range map[string]struct {
		failure    failure.Signature
		then       []func(*Carrier)
		seen, left bool
	}{
		"a crash without a ruling":        {crash, nil, true, true},
		"an excused crash":                {crash, []func(*Carrier){func(c *Carrier) { c.Main.Excuse(crash) }}, false, false},
		"a crash that a result reports":   {crash, []func(*Carrier){blame}, true, false},
		"the same, if its case runs anew": {crash, []func(*Carrier){blame, unfinished}, true, true},
		"a trial that was cut short": {
			crash, []func(*Carrier){func(c *Carrier) { c.Main.Stand(crash, Postponed); c.Main.Excuse(crash) }}, true, true,
		},
		"a check that a reduction breaks":   {check, nil, false, false},
		"a check in a case without results": {check, []func(*Carrier){unfinished}, true, true},
	} {
		c := NewCarrier(nil, false)
		var stored []Entry
		c.OnChange(func() { stored = c.Seen() })
		for _, do := range row.then {
			do(c)
		}
		c.Main.Target.Add(Begin(t.Context(), Input{Name: "a.case"}), row.failure, "its log")
		if seen, left := stored != nil, c.Left() != nil; seen != row.seen || left != row.left {
			t.Errorf("%s: after a kill %v, after a stop %v; want %v and %v", name, seen, left, row.seen, row.left)
		}
	}
}

func TestSuspectIsOpenUntilItsRuling(t *testing.T) {
	c := NewCarrier(nil, false)
	var stored []Entry
	c.OnChange(func() { stored = c.Seen() })
	ruled := c.Main.Suspect(Row{Signature: failure.Invariant("a replica differs"), Input: &Input{}})
	if len(stored) != 1 {
		t.Errorf("while it waits, the stored failures are %v", stored)
	}
	if ruled(); stored != nil {
		t.Errorf("after its ruling, the stored failures are %v", stored)
	}
}

func TestFailurePassesThroughProcessesWhole(t *testing.T) {
	first, crash := NewCarrier(nil, true), failure.Crash("signal 11 in f < g")
	ctx := Begin(t.Context(), Input{Name: "a.case", File: func() (string, []byte) { return "repro.case", []byte("a PING") }})
	first.Apart.Target.Add(ctx, crash, "its log")
	first.Apart.Reference.Add(ctx, crash, "")
	second := NewCarrier(first.Left(), true)
	want := []Entry{{
		Kind: KindFailure, Input: "a.case", Detail: string(crash), Shared: true, Apart: true, File: "repro.case", Text: "a PING", Log: "its log",
	}}
	if got := second.Unruled(); !slices.Equal(got, want) || !slices.Equal(second.Left(), want) {
		t.Errorf("the second process has %+v, want %+v", got, want)
	}
	if second.Apart.Close(second.Apart.Unruled()[0]); second.Left() != nil {
		t.Errorf("after its trial, the second process leaves %+v", second.Left())
	}
}
