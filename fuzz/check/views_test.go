package check

import (
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/wire/resp"
)

func wantCause(t *testing.T, got *record.Violation, want string) {
	t.Helper()
	if (got == nil) != (want == "") || got != nil && !strings.Contains(got.Cause, want) {
		t.Errorf("got %v, want %q", got, want)
	}
	if got != nil && got.Resembles != resembles[got.Cause] {
		t.Errorf("%v resembles %q, want %q", got, got.Resembles, resembles[got.Cause])
	}
}

// resembles has the only causes that a bug of the reference may excuse.
var resembles = map[string]string{
	"a replica follows a node that is not a running master": bugs.ReplicaOfAReplica,
	"the config epoch of a master falls":                    bugs.ConfigEpochDecreases,
	"a vote is sent before it is saved":                     bugs.VoteBeforeSave,
	"a request for votes is sent before it is saved":        bugs.VoteBeforeSave,
}

const healthy = `a :1@2 master - 0 0 1 connected 0-99
b :3@4 master - 0 0 2 connected 100-16383
c :5@6 slave a 0 0 1 connected
cluster_state:ok
cluster_current_epoch:2`

func viewOf(self, text string) *View {
	reply := resp.Value{Str: []byte(text)}
	v := &View{Topology: state.ParseTopology(reply, reply)}
	v.Self = v.Line(self)
	return v
}

func TestAgree(t *testing.T) {
	for _, c := range []struct{ node, old, new, want string }{
		{"a", "", "", ""},
		{"a", "0-99", "0-100", "claim one slot"},
		{"a", "0-99", "0-98", "not served"},
		{"a", "0-99", "0-99 [5->-b]", "stays open"},
		{"a", "0 0 1", "0 0 2", "one config epoch"},
		{"c", "slave a", "slave c", "not a running master"},
		{"b", "slave a", "slave b", "on a role"},
		{"c", "0-99", "0-9", "owner of a slot"},
		{"c", "0 0 2", "0 0 3", "on a config epoch"},
		{"b", "c :5", "d :5", "on the members"},
		{"b", "c :5", "d :7@8 slave a 0 0 1 connected\nc :5", "on the members"},
		{"b", "slave", "slave,fail", "flagged"},
		{"b", "epoch:2", "epoch:3", "on the current epoch"},
		{"b", ":ok", ":fail", "return to ok"},
	} {
		var all []Node
		for _, name := range []string{"a", "b", "c"} {
			text := healthy
			if name == c.node {
				text = strings.Replace(text, c.old, c.new, 1)
			}
			all = append(all, Node{name, viewOf(name, text)})
		}
		wantCause(t, Agree(all, 3, true), c.want)
	}
}

// An outage never has the name of the race that chains replicas.
func TestDeadMasterHasItsOwnCause(t *testing.T) {
	running := func(text string) []Node {
		return []Node{{"b", viewOf("b", text)}, {"c", viewOf("c", text)}}
	}
	wantCause(t, Agree(running(healthy), 3, true), "a dead master is not replaced")
	wantCause(t, Agree(running(strings.Replace(healthy, "slave a", "slave c", 1)), 3, true), "slots are not served")
	wantCause(t, Agree(running(strings.Replace(healthy, "100-16383", "0-16383", 1)), 3, true), "a master that is gone")
}

func TestEpochs(t *testing.T) {
	before, fallen := viewOf("b", healthy), viewOf("b", strings.Replace(healthy, "epoch:2", "epoch:1", 1))
	wantCause(t, Epochs("b", before, before, 2), "")
	wantCause(t, Epochs("b", before, fallen, 0), "current epoch falls")
	fallen.Life++
	wantCause(t, Epochs("b", before, fallen, 0), "")
	wantCause(t, Epochs("b", before, fallen, 2), "in which it voted")
	wantCause(t, Epochs("b", before, viewOf("b", strings.Replace(healthy, "0 0 2", "0 0 1", 1)), 0), "config epoch")
}

func TestState(t *testing.T) {
	const three = `a :1@2 master - 0 0 1 connected 0-99
b :3@4 master - 0 0 2 connected 100-199
d :7@8 master - 0 0 3 connected 200-16383
c :5@6 slave a 0 0 1 connected
cluster_state:ok`
	for _, c := range []struct {
		self     string
		edits    []string
		coverage bool
		want     string
	}{
		{"a", nil, true, ""},
		{"a", []string{"4 master", "4 master,fail?"}, true, ""},
		{"a", []string{"4 master", "4 master,fail"}, false, ""},
		{"a", []string{"4 master", "4 master,fail"}, true, "full coverage"},
		{"a", []string{"4 master", "4 master,fail?", "8 master", "8 master,fail?"}, false, "without a majority"},
		{"a", []string{":ok", ":fail"}, true, ""},
		{"c", []string{":ok", ":fail"}, true, "without a reason"},
	} {
		wantCause(t, State(c.self, viewOf(c.self, strings.NewReplacer(c.edits...).Replace(three)), c.coverage), c.want)
	}
}

func TestRejoin(t *testing.T) {
	before := viewOf("a", strings.NewReplacer("4 master", "4 master,fail?", ":ok", ":fail").Replace(healthy))
	for waited, want := range map[time.Duration]string{100 * time.Millisecond: "as soon as", time.Second: ""} {
		wantCause(t, Rejoin("a", before, viewOf("a", healthy), before.Asked.Add(waited), time.Second), want)
	}
	before.Self.Master = "b" // a replica does not wait, and may be elected before the next poll
	wantCause(t, Rejoin("a", before, viewOf("a", healthy), before.Asked, time.Second), "")
}

func TestSavedView(t *testing.T) {
	conf := strings.Replace(healthy, "2 master", "2 myself,master", 1) + "\nvars currentEpoch 2 lastVoteEpoch 0\n"
	for _, c := range []struct{ old, new, want string }{
		{"", "", ""},
		{"vars", "", ""},
		{"0-99", "0-98", "lags behind"},
		{"0 0 2", "0 0 1", "lags behind"},
		{"slave a", "slave b", "lags behind"},
	} {
		wantCause(t, SavedView("a", strings.Replace(conf, c.old, c.new, 1), viewOf("a", healthy)), c.want)
	}
}
