//go:build slow

package importer

import (
	"bytes"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/slotdiff/slotdiff/app/importer/session"
	"github.com/slotdiff/slotdiff/app/recording/reported"
	"github.com/slotdiff/slotdiff/harness/peer/capture"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/casetest"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// recorded imports an input and records its case.
func recorded(t *testing.T, redis oracle.Driver, input []byte, opt Options) (notes []string, text string, check *reported.Result) {
	t.Helper()
	res, err := Import(section(input), opt)
	if err != nil {
		t.Fatal(err)
	}
	out, _, err := runner.Record(t.Context(), "x.case", res.Text, redis, 1)
	if err != nil {
		t.Fatalf("%v\n%s", err, res.Text)
	}
	return res.Notes, string(out), reported.Check(casetest.Parse(t, "x.case", string(out)))
}

func TestReportsOnRedis(t *testing.T) {
	t.Parallel()
	redis := oracletest.Redis(t)
	outcomes := map[string]reported.Outcome{
		"Unchecked": reported.Unchecked, "Reproduced": reported.Reproduced, "Differs": reported.Differs, "OtherCluster": reported.OtherCluster,
	}
	demand := regexp.MustCompile(`(?m)^(note|step|no): (.*)\n`)
	for _, f := range txtar.Parse(setuptest.Read(t, filepath.Join("testdata", "reports.txtar"))).Files {
		t.Run(f.Name, func(t *testing.T) {
			t.Parallel()
			outcome, report, _ := strings.Cut(string(f.Data), "\n")
			notes, text, check := recorded(t, redis, []byte(demand.ReplaceAllString(report, "")), Options{})
			for _, m := range demand.FindAllStringSubmatch(report, -1) {
				want := strings.ReplaceAll(m[2], `\n`, "\n")
				if strings.Contains(text, want) == (m[1] == "no") {
					t.Errorf("want %s", m[0])
				}
				notes = slices.DeleteFunc(notes, func(note string) bool { return m[1] == "note" && strings.Contains(note, want) })
			}
			if check.Outcome != outcomes[outcome] || len(notes) > 0 || len(check.Unanswered) > 0 {
				t.Errorf("want %s and no further notes, got %q and\n%s", outcome, notes, check)
			}
			if t.Failed() {
				t.Log(text)
			}
		})
	}
}

func TestTextInputsOnRedis(t *testing.T) {
	t.Parallel()
	redis := oracletest.Redis(t)
	for name, want := range map[string]string{
		"report.md":    "-ASK 12182 $a.addr\n",
		"failover.sh":  "b get k\n----\n\"v\"\n",
		"monitor.log":  "\"news\"\n  \"hello\"\n",
		"commands.txt": "0\n----\n:1\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, text, check := recorded(t, redis, setuptest.Read(t, filepath.Join("testdata", name)), Options{})
			if !strings.Contains(text, want) || check.Outcome > reported.Reproduced {
				t.Errorf("want %q: %s\n%s", want, check, text)
			}
		})
	}
}

// election is a capture of three masters and a replica, node 3, that replaces node 2. Only the given masters' votes were captured.
func election(t *testing.T, voters ...int) []byte {
	t.Helper()
	var file bytes.Buffer
	w, err := capture.NewWriter(&file, "", "lo")
	if err != nil {
		t.Fatal(err)
	}
	id := func(n int) string { return strings.Repeat(strconv.Itoa(n+1), idLength) }
	at := time.Unix(1, 0)
	send := func(from, to int, words string) {
		role := " flags=master,myself"
		if strings.Contains(words, "replicaof") {
			role = " flags=slave,myself"
		}
		n := strconv.Itoa(from)
		frame, err := bus.Build(bus.Header{}, strings.Fields(words+role+" port=700"+n+" cport=1700"+n+" sender="+id(from)+
			" slots="+session.EvenShare(min(from, 2), 3).String()), nil)
		at = at.Add(time.Millisecond)
		port := func(p int) netip.AddrPort {
			return netip.AddrPortFrom(netip.MustParseAddr(session.LoopbackIP), uint16(p))
		}
		if err == nil {
			err = w.Write(capture.Event{Kind: capture.Data, At: at, Side: "lo", From: port(40000 + 10*from + to), To: port(17000 + to), Bytes: frame})
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	send(3, 0, "PING currentEpoch=3 configEpoch=3 replicaof="+id(2))
	for n := range 3 {
		send(n, 3, "PING currentEpoch=3 configEpoch="+strconv.Itoa(n+1))
	}
	send(0, 3, "FAIL currentEpoch=3 configEpoch=1 about="+id(2))
	request := bus.TypeAuthRequest.String() + " currentEpoch=4 configEpoch=3 replicaof=" + id(2)
	send(3, 0, request)
	for _, n := range voters {
		send(n, 3, bus.TypeAuthAck.String()+" currentEpoch=4 configEpoch="+strconv.Itoa(n+1))
	}
	send(3, 0, "PONG currentEpoch=4 configEpoch=4")
	send(3, 2, request) // it is late
	send(3, 2, "PONG currentEpoch=4 configEpoch=4")
	send(2, 3, "PING currentEpoch=4 configEpoch=4 replicaof="+id(3))
	if err := w.Flush(); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

func TestWinnerIsPromoted(t *testing.T) {
	t.Parallel()
	redis := oracletest.Redis(t)
	for how, voters := range map[string][]int{"FORCE": {0, 1}, "TAKEOVER": {0}} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			notes, text, _ := recorded(t, redis, election(t, voters...), Options{Node: "7003"})
			if strings.Count(text, "\na CLUSTER FAILOVER "+how) != 1 || (len(notes) == 0) != (how == "FORCE") ||
				!regexp.MustCompile(`myself,master.* 4 connected 10923-16383`).MatchString(text) {
				t.Errorf("%q\n%s", notes, text)
			}
		})
	}
}
