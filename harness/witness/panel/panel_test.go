package panel_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/witness/panel"
	"github.com/slotdiff/slotdiff/oracle"
)

func recording(server string, answers map[int]string, end panel.End) *panel.Recording {
	r := &panel.Recording{Server: oracle.ParseShort(server), Answers: map[int][]string{}, End: end}
	for step, line := range answers {
		r.Answers[step] = []string{line}
	}
	return r
}

// outcome gives a panel the target's answers to the steps from first on, all of which expect "r", and says how the case ends.
func outcome(p *panel.Panel, first int, answers ...string) string {
	same := func(a, b []string, _ bool) bool { return slices.Equal(a, b) }
	for i, got := range answers {
		if why := p.Stop(first + i); why != "" {
			return "skip: " + why
		}
		switch want, skip := p.Judge(first+i, []string{"r"}, []string{got}, same); {
		case skip != "":
			return "skip: " + skip
		case want[0] != got:
			return "want " + want[0]
		}
	}
	servers, skip := p.Agreeing()
	if skip != "" {
		return "skip: " + skip
	}
	return "pass: " + strings.Join(servers, ", ")
}

func TestPanel(t *testing.T) {
	const unknown = "-ERR unknown command 'DELEX', with args beginning with:"
	redis := recording("redis 8.6.3", nil, panel.End{})
	other := recording("valkey 9.1.2", map[int]string{1: "v", 2: "v"}, panel.End{})
	lacking := recording("redis 7.0.15", map[int]string{1: unknown}, panel.End{})
	varying := recording("valkey 9.1.2", nil, panel.End{Step: 2, Kind: panel.Varies, Reason: "it varies"})
	crashing := recording("valkey 9.1.2", nil, panel.End{Step: 2, Kind: panel.Fails, Reason: "crash of a"})
	for _, tc := range []struct {
		name    string
		second  *panel.Recording
		target  string
		answers []string
		want    string
	}{
		{"as Redis", other, "mine 1", []string{"r", "r"}, "pass: redis 8.6.3"},
		{"as another server", other, "mine 1", []string{"v", "v"}, "pass: valkey 9.1.2"},
		{"as one, then as the other", other, "mine 1", []string{"v", "r"}, "want v"},
		{"as nobody", other, "mine 1", []string{"x"}, "want r"},
		{"a fork is shown its own answer", other, "valkey 9.1.7", []string{"x"}, "want v"},
		{"both lack the command", lacking, "mine 1", []string{"-ERR unknown command `delex`", "r"}, "skip: needs DELEX, which redis 7.0.15 does not know"},
		{"a later difference still counts", lacking, "mine 1", []string{unknown, "x"}, "want r"},
		{"who lacks a command does not excuse a wrong one", lacking, "mine 1", []string{"x"}, "want r"},
		{"who varies excuses nobody else", varying, "mine 1", []string{"r", "x"}, "want r"},
		{"who crashes excuses nobody else", crashing, "mine 1", []string{"r", "x"}, "want r"},
		{"a fork of who varies", varying, "valkey 9.1.2", []string{"r", "x"}, "skip: needs answers that valkey 9.1.2 did not give: it varies"},
		{"a fork that survives", crashing, "valkey 9.1.2", []string{"r", "r"}, "pass: redis 8.6.3"},
		{"a fork that survives and differs", crashing, "valkey 9.1.2", []string{"r", "x"}, "skip: needs answers that valkey 9.1.2 did not give: crash of a"},
	} {
		p := panel.New("x", []*panel.Recording{redis, tc.second}, oracle.ParseShort(tc.target))
		if got := outcome(p, 1, tc.answers...); got != tc.want {
			t.Errorf("%s: %q, want %q", tc.name, got, tc.want)
		}
	}
}

// In this case, the table says that Redis's answer to step 6 is a bug which Valkey has fixed.
func TestABugIsNeverAccepted(t *testing.T) {
	recordings := []*panel.Recording{
		recording("redis 8.6.3", nil, panel.End{}), recording("valkey 9.1.2", map[int]string{5: "v", 6: "fixed", 7: "v"}, panel.End{}),
	}
	for answers, want := range map[string]string{
		"r r r": "want fixed", "v fixed v": "pass: valkey 9.1.2", "r fixed r": "pass: redis 8.6.3", "r fixed x": "want r",
	} {
		p := panel.New("cron/lost_link_of_a_handshake", recordings, oracle.Identity{Product: "mine"})
		if got := outcome(p, 5, strings.Fields(answers)...); got != want {
			t.Errorf("%s: %q, want %q", answers, got, want)
		}
	}
}

func TestMissingCommand(t *testing.T) {
	const either = "-ERR unknown subcommand or wrong number of arguments for 'ASM-FAILPOINT'. Try DEBUG HELP."
	for _, tc := range [][3]string{
		{"-ERR unknown subcommand 'migration'. Try CLUSTER HELP.", "+OK", "CLUSTER MIGRATION"},
		{"-ERR unknown command 'delex', with args beginning with: 'k'", "-MOVED 1 $p.addr", "DELEX"},
		{"-ERR unknown command 'nope'", "-ERR unknown command 'nope', with args beginning with:", ""},
		{`-"ERR unknown command 'TRIMSLOTS', with args beginning with: 'x' "`, "-ERR syntax error", "TRIMSLOTS"},
		{"-ERR unknown command 'nope'", `-"ERR unknown command 'nope', with args beginning with: 'x' "`, ""},
		{either, "+OK", "DEBUG ASM-FAILPOINT"},
		{either, "-ERR syntax error", ""},
		{"-ERR unknown argument: x", "+OK", ""},
	} {
		if got := panel.MissingCommand([]string{tc[0]}, []string{tc[1]}); got != tc[2] {
			t.Errorf("%q in place of %q: %q, want %q", tc[0], tc[1], got, tc[2])
		}
	}
}
