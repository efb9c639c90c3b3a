package counts

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

func TestReadOfARealServer(t *testing.T) {
	longtest.Slow(t)
	n, err := oracletest.Server(t, "valkey", "9").Start(t.Context(), oracle.NodeSpec{Name: "a", Directives: [][2]string{
		{"cluster-slot-stats-enabled", "yes"}, {"commandlog-request-larger-than", "100"}, {"cluster-allow-reads-when-down", "yes"},
	}})
	if err != nil {
		t.Fatal(err)
	}
	c, err := client.Dial(t.Context(), n.Addr(), 10*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.Pipeline([]string{"CLUSTER", "ADDSLOTS", "3300"}, []string{"GET", fmt.Sprintf("{b}%0100d", 0)}); err != nil {
		t.Fatal(err)
	}
	r, err := Read(c)
	for name, want := range map[string]int64{
		"keyspace_misses": 1, "cmdstat_get.calls": 1, "cluster_known_nodes": 1, "commandlog.large-request": 1, "slot3300.network-bytes-out": 5,
		"tcp_port": 0, "process_id": 0,
	} {
		if err != nil || r[name] != want {
			t.Errorf("%s is %d, want %d (%v)", name, r[name], want, err)
		}
	}
}

func TestOutcomeOfANumber(t *testing.T) {
	builds := Builds{{"maxclients": 10, "gone": 0}, {"maxclients": 20}}
	for _, tt := range []struct {
		name      string
		want, got int64
		outcome   outcome.Outcome
	}{
		{"never_heard_of", 1000, 1001, outcome.Different},
		{"total_net_input_bytes", 1000, 1001, outcome.Different},
		{"client_output_buffer_limit_disconnections", 1, 2, outcome.Different},
		{"cmdstat_memory|usage.calls", 1, 2, outcome.Different},
		{"total_net_repl_output_bytes", 800, 500, outcome.Different},
		{"mem_cluster_links", 800, 0, outcome.Different},
		{"maxclients", 10, 20, outcome.Equal},
		{"maxclients", 5, 5, outcome.Equal},
		// These are the changes that it misses.
		{"total_net_repl_output_bytes", 800, 700, outcome.Masked},
		{"mem_cluster_links", 800, 1, outcome.Masked},
		{"expire_cycle_cpu_milliseconds", 9, 0, outcome.Masked},
		{"total_writes_processed", 10, 20, outcome.Masked},
		{"gone", 3, 0, outcome.Unavailable},
	} {
		if got := builds.outcome(Gap{"a", tt.name, tt.want, tt.got}); got != tt.outcome {
			t.Errorf("%+v: got %s", tt, got)
		}
	}
}

func TestChildrenOfAWrapperBlameNobody(t *testing.T) {
	const user, sys = "used_cpu_user_children", "used_cpu_sys_children"
	direct, wrapped := Reading{user: 0, sys: 0, "used_cpu_user": 0}, Reading{user: 0, sys: 900, "used_cpu_user": 0}
	for _, tt := range []struct {
		builds    Builds
		name      string
		want, got int64
		outcome   outcome.Outcome
	}{
		{Builds{direct, wrapped}, user, 0, 1100, outcome.Masked},
		{Builds{wrapped, direct}, sys, 1100, 0, outcome.Masked},
		{Builds{direct, direct}, user, 1100, 0, outcome.Different},
		{Builds{direct, wrapped}, user, 1100, 0, outcome.Different}, // the reference's own child has used this time
		{Builds{wrapped, direct}, "used_cpu_user", 1100, 0, outcome.Different},
		// This is the change that it misses: the reference runs behind a wrapper, and the target no longer counts the time of a fork.
		{Builds{wrapped, direct}, user, 50_000, 0, outcome.Masked},
	} {
		if got := tt.builds.outcome(Gap{"a", tt.name, tt.want, tt.got}); got != tt.outcome {
			t.Errorf("%+v: got %s", tt, got)
		}
	}
}

// ended returns the result of a case with one counter.
func ended(name string, want, got int64) *verdict.Result {
	side := func(n int64) *verdict.Side { return &verdict.Side{Counts: map[string]Reading{"a": {name: n}}} }
	return &verdict.Result{Sides: map[verdict.Source]*verdict.Side{verdict.Oracle: side(want), verdict.Target: side(got)}}
}

func surveyOf(results ...*verdict.Result) *Survey {
	s := NewSurvey(Builds{})
	for i, res := range results {
		res.Case = fmt.Sprint("case ", 100+i)
		s.Add(res)
	}
	return s
}

func failing(res *verdict.Result, v verdict.Cause) *verdict.Result {
	res.Steps, res.Causes = []verdict.Step{{Verdict: verdict.Fail}}, []verdict.Cause{v}
	return res
}

func TestSuspects(t *testing.T) {
	noise := func(name string, last ...*verdict.Result) (out []*verdict.Result) {
		for range bothWays {
			out = append(out, ended(name, 5, 6), ended(name, 6, 5))
		}
		return append(out, last...)
	}
	for name, tt := range map[string]struct {
		results []*verdict.Result
		want    []int64 // the target's numbers
	}{
		"one case of many":          {[]*verdict.Result{ended("n", 1, 1), ended("n", 1, 2), ended("n", 1, 1)}, []int64{2}},
		"the first and the widest":  {[]*verdict.Result{ended("n", 1, 2), ended("n", 9, 18), ended("n", 2, 4)}, []int64{2, 18}},
		"far beyond the noise":      {noise("n", ended("n", 5, 50)), []int64{50}},
		"missed within the noise":   {noise("n", ended("n", 5, 7)), nil},
		"stuck in a noisy family":   {noise("cmdstat_a.calls", ended("cmdstat_b.calls", 1, 0)), []int64{0}},
		"missed in a noisy family":  {noise("cmdstat_a.calls", ended("cmdstat_b.calls", 1, 2)), nil},
		"memory that is always 0":   {[]*verdict.Result{ended("mem_x", 90, 0)}, []int64{0}},
		"memory that is not":        {[]*verdict.Result{ended("mem_x", 90, 0), ended("mem_x", 90, 80)}, nil},
		"missed beside a change":    {[]*verdict.Result{failing(ended("n", 1, 2), verdict.Cause{})}, nil},
		"a step has shown it first": {[]*verdict.Result{ended("a_b", 1, 2), failing(ended("n", 1, 1), verdict.Cause{Subject: "INFO", Got: "a_b:2"})}, nil},
	} {
		var got []int64
		for _, s := range surveyOf(tt.results...).Suspects() {
			got = append(got, s.Got)
		}
		if !slices.Equal(got, tt.want) || slices.ContainsFunc(tt.results, func(r *verdict.Result) bool { return r.Facts.Total() != 1 }) {
			t.Errorf("%s: got %v, want %v and every number counted", name, got, tt.want)
		}
	}
}

func TestCounterFollowsFromAChange(t *testing.T) {
	for elsewhere, want := range map[int64]string{1: "change", 2: ""} {
		s := surveyOf(failing(ended("n", 1, 2), verdict.Cause{Key: "change"}), ended("n", 1, 2), ended("n", 1, elsewhere))
		if got := s.Explain(s.Suspects()[0].Gap, "n"); got != want {
			t.Errorf("it follows from %q, want %q", got, want)
		}
	}
}
