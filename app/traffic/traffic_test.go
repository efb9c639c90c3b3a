package traffic

import (
	"bytes"
	"errors"
	"io"
	"iter"
	"net/netip"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/capture"
	"github.com/slotdiff/slotdiff/wire/bus"
)

var (
	idA, idB, idC = strings.Repeat("a", 40), strings.Repeat("b", 40), strings.Repeat("c", 40)
	secret        = strings.Repeat("5", 40)
)

func packet(t *testing.T, words string, lines ...string) []byte {
	t.Helper()
	frame, err := bus.Build(bus.Header{}, strings.Fields(words), lines)
	if err != nil {
		t.Fatal(err)
	}
	return frame
}

func section(b []byte) *io.SectionReader {
	return io.NewSectionReader(bytes.NewReader(b), 0, int64(len(b)))
}

// failover is a capture in which b replaces c, while a client talks to a.
func failover(t *testing.T) *Traffic {
	t.Helper()
	const a, b, client, server = "127.0.0.1:17000", "127.0.0.1:40001", "127.0.0.1:40002", "127.0.0.1:7000"
	fromB := " port=7001 cport=17001 slots=10-20 sender=" + idB
	var file bytes.Buffer
	w, err := capture.NewWriter(&file, "", "lo")
	if err != nil {
		t.Fatal(err)
	}
	for i, m := range [][3]string{
		{b, a, ""},
		{client, server, ""},
		{b, a, string(packet(t, "PING replicaof="+idC+fromB, "ext secret "+secret))},
		{a, b, string(packet(t, "PONG port=7000 cport=17000 slots=0-9 sender="+idA))},
		{client, server, "*2\r\n$4\r\nAUTH\r\n$7\r\nhunter2\r\n*2\r\n$3\r\nGET\r\n$3\r\nf"},
		{client, server, "oo\r\n"},
		{server, client, "+OK\r\n$3\r\nbar\r\n"},
		{a, b, string(packet(t, "FAIL port=7000 cport=17000 slots=0-9 about="+idC+" sender="+idA))},
		{b, a, string(packet(t, "PONG currentEpoch=4 configEpoch=4"+fromB))},
	} {
		ev := capture.Event{
			Kind: capture.Data, At: time.Unix(int64(i), 0), Side: "lo",
			From: netip.MustParseAddrPort(m[0]), To: netip.MustParseAddrPort(m[1]), Bytes: []byte(m[2]),
		}
		if m[2] == "" {
			ev.Kind = capture.Open
		}
		if err := w.Write(ev); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Flush(); err != nil {
		t.Fatal(err)
	}
	tr, err := Read(section(file.Bytes()))
	if err != nil {
		t.Fatal(err)
	}
	return tr
}

func TestPrint(t *testing.T) {
	for _, tc := range []struct {
		printer    Printer
		has, lacks string // separated by commas
	}{
		{Printer{}, secret + ",AUTH hunter2,GET foo,\"bar\"", "redacted"},
		{Printer{Redact: true}, "ext secret (redacted),AUTH (redacted),GET foo", secret + ",hunter2"},
		{Printer{Types: []string{"fail", "get"}}, "FAIL sender,GET foo,\"bar\"", "PING,AUTH,+OK"},
		{Printer{Nodes: []string{"bbbbbb"}, Types: []string{"PONG", "client"}}, "PONG sender=a,PONG sender=b", "GET"},
	} {
		var out strings.Builder
		if err := tc.printer.Print(&out, failover(t)); err != nil {
			t.Fatal(err)
		}
		for text := range strings.SplitSeq(tc.has, ",") {
			if !strings.Contains(out.String(), text) {
				t.Errorf("%+v lacks %q:\n%s", tc.printer, text, &out)
			}
		}
		for text := range strings.SplitSeq(tc.lacks, ",") {
			if strings.Contains(out.String(), text) {
				t.Errorf("%+v shows %q", tc.printer, text)
			}
		}
	}
}

func TestTimeline(t *testing.T) {
	const want = `00:00:02.000000  bbbbbbbb 127.0.0.1:7001  is a replica of cccccccc and has configEpoch 0, currentEpoch 0
00:00:03.000000  aaaaaaaa 127.0.0.1:7000  is a master and has configEpoch 0, currentEpoch 0, slots 0-9
00:00:07.000000  aaaaaaaa 127.0.0.1:7000  marks cccccccc as FAIL
00:00:08.000000  bbbbbbbb 127.0.0.1:7001  currentEpoch 0 -> 4
00:00:08.000000  bbbbbbbb 127.0.0.1:7001  becomes a master
00:00:08.000000  bbbbbbbb 127.0.0.1:7001  configEpoch 0 -> 4
00:00:08.000000  bbbbbbbb 127.0.0.1:7001  claims slots 10-20
`
	var out strings.Builder
	if err := new(Printer).Timeline(&out, failover(t)); err != nil || out.String() != want {
		t.Errorf("%v\n%s", err, &out)
	}
}

func TestCutPacketShowsOnlyCapturedFields(t *testing.T) {
	frame := packet(t, "PONG port=7000 currentEpoch=7 configEpoch=3 slots=0-9 sender="+idA, "ext secret "+secret)
	for n, want := range map[int]string{
		30:             "PONG\n  ver=1 port=7000\n  currentEpoch=7\n",
		1448:           "PONG sender=" + idA + "\n  ver=1 port=7000\n  currentEpoch=7 configEpoch=3 offset=0\n",
		len(frame) - 1: "  slots=0-9 replicaof=-\n  flags=- state=ok mflags=040000\n",
	} {
		tr, err := Read(section(frame[:n]))
		if err != nil {
			t.Fatal(err)
		}
		if got := packetText(slices.Collect(tr.Events())[0]); !strings.HasSuffix(got, want) {
			t.Errorf("%d bytes:\n%s", n, got)
		}
	}
}

// written returns a capture of segments, each a source, a destination and bytes.
func written(t *testing.T, segments iter.Seq[[3]string]) *io.SectionReader {
	t.Helper()
	var file bytes.Buffer
	w, err := capture.NewWriter(&file, "", "lo")
	at := time.Unix(0, 0)
	for s := range segments {
		at = at.Add(time.Millisecond)
		if err == nil {
			err = w.Write(capture.Event{
				Kind: capture.Data, At: at, Side: "lo", From: netip.MustParseAddrPort(s[0]), To: netip.MustParseAddrPort(s[1]), Bytes: []byte(s[2]),
			})
		}
	}
	if err != nil || w.Flush() != nil {
		t.Fatal(err, w.Flush())
	}
	return section(file.Bytes())
}

func TestTimelineIgnoresLatePackets(t *testing.T) {
	const toA, toC = "127.0.0.1:17000", "127.0.0.1:17002"
	from := func(to, words string) [3]string {
		return [3]string{"127.0.0.1:40001", to, string(packet(t, words+" port=7001 cport=17001 slots=10-20 currentEpoch=4 sender="+idB))}
	}
	tr, err := Read(written(t, slices.Values([][3]string{
		from(toA, "PING configEpoch=3 state=fail replicaof="+idC),
		from(toA, "PONG configEpoch=4 state=fail"),
		from(toC, "PING configEpoch=3 state=fail replicaof="+idC), // late, as its epoch shows
		from(toC, "PONG configEpoch=4 state=fail"),
		from(toA, "PING configEpoch=4 state=ok"),
		from(toC, "PING configEpoch=4 state=fail"), // late, because this link has not carried the change
		from(toC, "PING configEpoch=4 state=ok"),
		from(toC, "PING configEpoch=4 state=fail"), // a change
	})))
	var out strings.Builder
	if err := errors.Join(err, new(Printer).Timeline(&out, tr)); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]int{"becomes a master": 1, "becomes a replica": 0, "fail -> ok": 1, "ok -> fail": 1} {
		if got := strings.Count(out.String(), text); got != want {
			t.Errorf("%q %d times, want %d:\n%s", text, got, want, &out)
		}
	}
}

func TestCaptureIsNotHeldInMemory(t *testing.T) {
	const commands = 40_000
	in := written(t, func(yield func([3]string) bool) {
		const client, server = "127.0.0.1:40001", "127.0.0.1:7000"
		set := "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$500\r\n" + strings.Repeat("v", 500) + "\r\n"
		for i := 0; i < commands && yield([3]string{client, server, set}) && yield([3]string{server, client, "+OK\r\n"}); i++ {
		}
	})
	live := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	before, answered := live(), 0
	tr, err := Read(in)
	if err != nil {
		t.Fatal(err)
	}
	for e := range tr.Events() {
		if e.Request == nil {
			continue
		}
		answered++
		if answered == commands*3/4 && live()-before > in.Size()/3 {
			t.Errorf("%d bytes are held of a capture of %d", live()-before, in.Size())
		}
	}
	if answered != commands {
		t.Errorf("%d commands were answered, want %d", answered, commands)
	}
}
