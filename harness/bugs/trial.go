package bugs

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// trials has steps that show each bug which a cell of the matrix can trigger. fixed begins the last line of the answer without the bug.
var trials = map[string]struct {
	steps []string
	fixed string
}{
	"hsetex-field-twice":           {[]string{"a HSETEX k PX 100000000 FIELDS 2 f 1 f " + strings.Repeat("x", 65)}, ":1"},
	"hexpire-count-overflows":      {[]string{"a HEXPIRE k 60 FIELDS 2147483647 f"}, "-"},
	"auth-behind-unwritten-reply":  {[]string{"a send PING\nAUTH nobody x\nPING", "a recv count=2 within=5s"}, "-"},
	"pfmerge-without-sources":      {[]string{"a MULTI", "a PFMERGE a", "a SET b 1", "a EXEC"}, "-"},
	"consumer-named-streams":       {[]string{"a COMMAND GETKEYS XREAD STREAMS a b 0"}, "-"},
	"store-twice":                  {[]string{"a COMMAND GETKEYS GEORADIUS a 1 2 3 m STORE b STORE c"}, `  "c"`},
	"client-kill-in-a-transaction": {[]string{"a/s SSUBSCRIBE a", "a MULTI", "a GET b", "a CLIENT KILL TYPE pubsub", "a EXEC"}, "  :1"},
	"msetex-is-not-routed":         {[]string{"a MSETEX 2 a 1 b 2"}, "-"},
	"msetex-in-a-script":           {[]string{inScript + "MSETEX 2 a 1 b 2"}, "-"},
	"script-keeps-cross-slot-mark": {[]string{inScript + "MGET a b", inScript + "EXISTS b"}, ":0"},
}

const (
	inScript   = `a EVAL "return redis.call(unpack(ARGV))" 0 `
	endOfStep  = "\n----\n\n"
	trialSetUp = "node a" + endOfStep + "a CLUSTER ADDSLOTSRANGE 0 16383" + endOfStep +
		"wait a within=20s\nCLUSTER INFO | cluster_state\n----\ncluster_state:ok\n\n"
)

// Confirmed returns the detectors of the bugs that a server shows in a trial. run is called concurrently. It returns the answer to the last
// step of a case, or nil if the server has failed.
func (ds Detectors) Confirmed(run func(*scenario.Case) []string) Detectors {
	return ds.shown(func(c *scenario.Case, fixed string) bool {
		answer := run(c)
		return len(answer) == 0 || !strings.HasPrefix(answer[len(answer)-1], fixed)
	})
}

// Crashing returns the detectors of the bugs of any server whose trial crashes this one. crashes is called concurrently.
func Crashing(crashes func(*scenario.Case) bool) Detectors {
	var all Detectors
	for _, name := range slices.Sorted(maps.Keys(trials)) {
		all = append(all, namedDetector{name, detectors[name]})
	}
	return all.shown(func(c *scenario.Case, _ string) bool { return crashes(c) })
}

func (ds Detectors) shown(shows func(c *scenario.Case, fixed string) bool) Detectors {
	out := make(Detectors, len(ds))
	var running sync.WaitGroup
	for i, d := range ds {
		trial, has := trials[d.name]
		if !has {
			continue
		}
		c, err := scenario.Parse(d.name+scenario.Ext, []byte(trialSetUp+strings.Join(trial.steps, endOfStep)+endOfStep))
		if err != nil {
			panic(err) // the text is ours
		}
		running.Go(func() {
			if shows(c, trial.fixed) {
				out[i] = d
			}
		})
	}
	running.Wait()
	return slices.DeleteFunc(out, func(d namedDetector) bool { return d.name == "" })
}
