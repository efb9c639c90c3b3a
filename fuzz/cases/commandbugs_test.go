package cases

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/test/casetest"
)

func TestCommandBugsAreHeld(t *testing.T) {
	for file, want := range map[string]string{
		"fixtures/command-findings/syncslots_retry":              syncRetry,
		"fixtures/command-findings/client_kill_in_a_transaction": slotOfAnother,
		"fixtures/command-findings/randomkey_in_a_transaction":   slotOfAnother,
		"cases/asm/source_retries":                               "",
		"cases/predispatch/transaction_reads_other_slots":        "",
	} {
		c, err := scenario.LoadFile("../../" + file + scenario.Ext)
		if err != nil {
			t.Fatal(err)
		}
		if got := commandBug(c); got != want {
			t.Errorf("%s: %q, want %q", file, got, want)
		}
	}
}

// A node exits by design when it cannot save, which a mutant would report as a crash.
func TestCaseWithAFullDiskIsNoSeed(t *testing.T) {
	c, err := scenario.LoadFile("../../cases/deferred/unsaved_change_is_not_acknowledged" + scenario.Ext)
	if err != nil {
		t.Fatal(err)
	}
	if usable(c) {
		t.Error("it is a seed")
	}
}

func TestEndlessSampleIsHeld(t *testing.T) {
	for count, want := range map[string]string{"-9223372036854775807": endlessSample, "-5": "", "9223372036854775807": ""} {
		c := casetest.Parse(t, "sample.case", "node a\n----\n\na HRANDFIELD h "+count+"\n----\n")
		if got := commandBug(c); got != want {
			t.Errorf("%s: %q, want %q", count, got, want)
		}
	}
}
