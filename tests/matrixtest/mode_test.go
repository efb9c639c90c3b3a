package matrixtest

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/step/matrix"
)

// Only the commands that have no harmless call, and those of modules, are left out of the modes.
func TestEveryCommandMeetsEveryMode(t *testing.T) {
	met, names := map[string]bool{}, map[string]bool{}
	for _, r := range rows(t) {
		for i, c := range r.cells {
			if c.Row.Name == c.Row.Command() && c.Row.Held != "a module provides it" {
				names[c.Row.Name] = true
			}
			situation := strings.NewReplacer("own", "", "+keys", "", "+plain", "", "+options", "").Replace(c.Column.Name)
			met[c.Row.Name+situation] = met[c.Row.Name+situation] || matrix.IsSent(r.answers[i])
		}
	}
	var unmet []string
	for name := range names {
		for _, protocol := range []string{"", "+resp3"} {
			for _, mode := range []string{"", "+monitoring", "+subscribed", "+tracking", "+silent"} {
				if !met[name+protocol+mode] {
					unmet = append(unmet, name+mode)
				}
			}
		}
	}
	unmet = slices.DeleteFunc(unmet, func(cell string) bool {
		name, _, _ := strings.Cut(cell, "+")
		return slices.Contains([]string{"BGREWRITEAOF", "CONFIG REWRITE", "PFSELFTEST", "SYNC"}, name) // client/admin_commands_meet_every_mode
	})
	slices.Sort(unmet)
	if want := []string{"CLUSTER SYNCSLOTS+silent", "QUIT+silent"}; len(names) < 380 || !slices.Equal(slices.Compact(unmet), want) {
		t.Errorf("of %d commands, these are not sent: %q, want %q", len(names), unmet, want)
	}
}

// A mode that is missing or ignored is one cause, but a command that is wrong in a mode is named itself.
func TestBlameInAMode(t *testing.T) {
	const refused = "-ERR Replica can't interact with the keyspace"
	row, _ := matrix.Find("GET", nil)
	for _, tc := range []struct{ mode, want, got, blamed string }{
		{"monitoring", refused, `"1"`, "MONITOR: " + refused + ` | "1"`},
		{"monitoring", refused, "MONITOR is refused: -ERR no", "MONITOR: +OK | -ERR no"},
		{"monitoring", "+OK\talso: +line", "+OK", "MONITOR: a line of MONITOR | nothing more"},
		{"subscribed+resp3", ":1", "-ERR Can't execute 'get'", "SUBSCRIBE: :1 | -ERR Can't execute 'get'"},
		{"silent", "no reply\tDEL: :1", "\"1\"\tDEL: :1", "CLIENT REPLY: silence | a reply"},
		{"tracking", ":1\talso: >2\tDEL: :1", ":1\tDEL: :1", "CLIENT TRACKING: a push message | the reply to a later DEL"},
		{"tracking", ":1\talso: >2", ":2", "GET: :1 | :2"},
		{"monitoring+tracking", refused, "CLIENT is refused: -ERR no", "CLIENT TRACKING: +OK | -ERR no"},
		{"monitoring+silent", "no reply", refused, "CLIENT REPLY: silence | a reply"},
	} {
		columns, _ := matrix.ParseColumns([]string{"A=own+" + tc.mode})
		command, want, got := matrix.Cells(row, columns, 1)[0].Blame(tc.want, tc.got)
		if blamed := command + ": " + want[0] + " | " + got[0]; blamed != tc.blamed {
			t.Errorf("%s, %q: got %s, want %s", tc.mode, tc.got, blamed, tc.blamed)
		}
	}
}

func TestStatesOfAConnectionComeInPairs(t *testing.T) {
	states := []string{"resp3", "readonly", "asking", "multi", "script", "inline", "monitoring", "subscribed", "tracking", "silent"}
	situations := map[string]bool{}
	for _, r := range rows(t) {
		for i, c := range r.cells {
			if matrix.IsSent(r.answers[i]) {
				situations[c.Column.Name+"+"] = true
			}
		}
	}
	for i, first := range states {
		for _, second := range states[i+1:] {
			hasBoth := func(name string) bool {
				return strings.Contains(name, "+"+first+"+") && strings.Contains(name, "+"+second+"+")
			}
			if !slices.ContainsFunc(slices.Collect(maps.Keys(situations)), hasBoth) {
				t.Errorf("no command is sent with both %s and %s", first, second)
			}
		}
	}
}

func TestStatesThatCannotBeCombined(t *testing.T) {
	for _, situation := range []string{"own+subscribed+silent", "own+subscribed+multi", "own+tracking+beside"} {
		if _, err := matrix.ParseColumns([]string{"A=" + situation}); err == nil {
			t.Errorf("%s is accepted", situation)
		}
	}
}

// The small case of a cell whose value varies still has its type.
func TestSingleKeepsTheType(t *testing.T) {
	for _, r := range rows(t) {
		if r.sheet.Name() == "modes_resp3" && r.cells[0].Row.Name == "MEMORY MALLOC-STATS" {
			steps := matrix.Single(r.sheet, r.step.Line, 0, r.answers).StepList()
			if got := steps[len(steps)-1].Expect; !slices.Equal(got, []string{"=<any>"}) {
				t.Errorf("the case expects %q", got)
			}
			return
		}
	}
	t.Error("no sheet has the row")
}
