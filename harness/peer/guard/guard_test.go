package guard

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/internal/ownbug"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// readBeyond makes the codec panic, as its View documents.
func readBeyond(input []byte) *Bug { return Parsing.Do(input, func() { bus.View(input).Sender() }) }

func TestPanicOfSharedCodeIsOneFinding(t *testing.T) {
	first := []byte("short")
	f := readBeyond(first)
	if f == nil || !strings.HasSuffix(f.Key, " in bus.View.Sender") || f.Kind != Panic || f.Stateful || !strings.Contains(f.Report, "view.go:") {
		t.Fatalf("%+v", f)
	}
	copy(first, "reuse")
	readBeyond([]byte("other"))
	if taken := Take(nil); len(taken) != 1 || !bytes.Equal(taken[0].Input, []byte("short")) || Pending() {
		t.Errorf("want the first input once, got %+v", taken)
	}
}

func TestOnlyTheSameCrashCoversAFault(t *testing.T) {
	f := Parsing.Do(nil, func() { bus.View(nil).ReplicaOf() })
	if Covered("target-crash " + f.Key + "Else"); !Pending() {
		t.Error("a crash in another function has covered it")
	}
	if Covered("target-crash " + f.Key); Pending() {
		t.Error("the same crash has not covered it")
	}
}

func TestOwnPanicIsPassedOnWithItsStack(t *testing.T) {
	defer func() {
		p, _ := recover().(*ownbug.Panic)
		if p == nil || p.Value != "ours" || !strings.Contains(p.Stack, "guard_test.go") || Pending() {
			t.Errorf("%+v", p)
		}
		if Check(bus.Redis, nil).Rule != bus.RuleFrameLength {
			t.Error("the guard does not work any more")
		}
	}()
	// The codec is on the stack, but has only called back.
	_ = Framing.Do(nil, func() {
		for range bus.Addresses(make([]byte, bus.HeaderLen)) {
			panic("ours")
		}
	})
}

// A paused or starved process counts ticks, but uses no processor time.
func TestStallNeedsTicksAndProcessorTime(t *testing.T) {
	input, next := new([]byte), new([]byte)
	for name, tc := range map[string]struct {
		stall
		input *[]byte
		want  bool
	}{
		"loop":           {stall{input, loopTicks, processorTime() - loopTime}, input, true},
		"starved":        {stall{input, 100 * loopTicks, processorTime() + time.Hour}, input, false},
		"many cores":     {stall{input, 1, processorTime() - time.Hour}, input, false},
		"the next input": {stall{input, loopTicks, processorTime() - loopTime}, next, false},
	} {
		if got := tc.lasts(tc.input); got != tc.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}

func TestLaws(t *testing.T) {
	packet := (&bus.Packet{Port: 7}).Seal()
	frame, other := packet.Append(nil), *packet
	other.Port++
	accepted, ignored := bus.Verdict{Action: bus.Accept}, bus.Verdict{Action: bus.Ignore}
	for _, tc := range []struct {
		verdict bus.Verdict
		packet  *bus.Packet
		err     error
		want    string
	}{
		{accepted, packet, nil, ": "},
		{ignored, nil, io.EOF, ": "},
		{accepted, nil, io.EOF, "Check accepts a packet that does not parse: EOF"},
		{ignored, &other, nil, "Parse and Append change a packet: the first difference is at offset 11"},
	} {
		if law, how := brokenLaw(frame, tc.verdict, tc.packet, tc.err); law+": "+how != tc.want {
			t.Errorf("%s: %s, want %s", law, how, tc.want)
		}
	}
}

// A caller that cuts until nothing is left would never end.
func TestCutThatTakesNothingIsAFault(t *testing.T) {
	input := []byte("not a packet")
	frame, rest, err := CutFrame(func(b []byte) (_, _ []byte, _ error) { return b[:0], b, nil }, input)
	if taken := Take(nil); frame != nil || len(rest) != len(input) || err == nil || len(taken) != 1 || taken[0].Kind != Wrong {
		t.Errorf("%q, %q, %v; findings: %+v", frame, rest, err, taken)
	}
}
