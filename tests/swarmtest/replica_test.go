//go:build slow

package swarmtest

import (
	"bytes"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/swarm/show"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// The replica stands still in the middle of its snapshot until it reads on. It then acknowledges an offset, and another replica continues from there.
func TestScriptedReplicaStopsAndGoesOn(t *testing.T) {
	t.Parallel()
	tr := parse(t, lone+`clock virtual seed 1
master/c do CONFIG SET rdbcompression no
master/c do SET {b}k @bytes:2000000
master/r mute
master/r do PSYNC ? -1
sleep 3000
master/c await 0 . INFO replication
master/r unmute
master/c await 3000 state=online INFO replication
master/c do SET {b}k v
master/c do INFO replication
master/r do REPLCONF ACK @info:master_repl_offset
master/c await 0 . WAIT 1 100
master/s do PSYNC @info:master_replid @info:master_repl_offset+1
master/c await 0 . INFO stats
`)
	res, err := virtualPool(t, oracletest.Redis(t)).Run(t.Context(), tr, drive.Options{})
	if err != nil || !res.Complete || res.Violations != nil {
		t.Fatal(res.Violations, err)
	}
	replies := map[int]string{}
	for _, a := range res.Clients[0].Answers {
		replies[a.Step] = string(a.Reply)
	}
	for step, want := range map[int]string{6: "state=send_bulk", 8: "state=online", 12: ":1\r\n", 14: "sync_partial_ok:1"} {
		if !strings.Contains(replies[step], want) {
			t.Errorf("step %d: want %q in %q", step, want, replies[step])
		}
	}
}

// Redis goes on from any offset of its backlog, also from the middle of a command. That stands in for a server that miscounts.
func TestMalformedFeedIsFoundAndItsScriptShowsIt(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		oracletest.Unavailable(t, err)
	}
	p := virtualPool(t, oracletest.Redis(t))
	from := func(distance string) *trace.Trace {
		return parse(t, pair+"clock virtual seed 1\n"+write+"master/c await 9000 offset INFO replication\n"+
			"master/r do PSYNC @info:master_replid @info:master_repl_offset"+distance+"\n"+write)
	}
	sound, failing := from("+1"), from("-2")
	if res, err := p.Run(t.Context(), sound, drive.Options{}); err != nil || res.Violations != nil {
		t.Error(res.Violations, err)
	}
	res, err := p.Run(t.Context(), failing, drive.Options{})
	if err != nil || len(res.Violations) != 1 || !drive.IsOfFeed(res.Violations[0]) {
		t.Fatal(res.Violations, err)
	}
	for want, tr := range []*trace.Trace{sound, failing} {
		cmd := exec.CommandContext(t.Context(), "python3", append([]string{"-"}, oracletest.Binary(t).Argv...)...)
		cmd.Env, cmd.Stdin = append(os.Environ(), "TMPDIR="+t.TempDir()), bytes.NewReader(show.Script(tr, res.Violations[0], p.Server, 1))
		if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != want {
			t.Errorf("want exit code %d, got %v\n%s", want, cmd.ProcessState, out)
		}
	}
}

// Redis has one count for its errors to a replica and to its master. The first kind passes, and must not hide the second.
func TestErrorToAScriptedReplicaHidesNoOther(t *testing.T) {
	t.Parallel()
	const scripted = pair + "clock virtual seed 1\nreplica/r do SYNC\nreplica/r do NOSUCHCOMMAND\n" + write
	p := virtualPool(t, oracletest.Redis(t))
	for more, want := range map[string]int{"": 0, "master/c do DEBUG REPLICATE LPUSH {b}k a\n": 1} {
		res, err := p.Run(t.Context(), parse(t, scripted+more), drive.Options{})
		if err != nil || !res.Complete || len(res.Violations) != want {
			t.Errorf("with %q: %v, %v", more, res.Violations, err)
		}
	}
}

// A scripted replica is no excuse for a real one.
func TestChecksApplyBesideAScriptedReplica(t *testing.T) {
	t.Parallel()
	tr := parse(t, pair+"master/r do REPLCONF capa eof\nmaster/r do PSYNC ? -1\n"+write+"master/c do EXPIRE {b}k 9000\n")
	res, err := poolOf(t, serverWith(t, unreplicated("EXPIRE")), nil).Run(t.Context(), tr, drive.Options{})
	if err != nil || res.Of(record.Replicas) == nil {
		t.Error(res.Violations, err)
	}
}
