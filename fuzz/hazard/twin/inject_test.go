package twin

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/packetmatrix"
)

func sheets(t *testing.T) (safe, unsafe []*scenario.Case) {
	t.Helper()
	safe, err := packetmatrix.Safe()
	if err != nil {
		t.Fatal(err)
	}
	if unsafe, err = packetmatrix.Unsafe(); err != nil {
		t.Fatal(err)
	}
	return safe, unsafe
}

func TestCoreJudgesTheMatrixAsRecorded(t *testing.T) {
	safe, unsafe := sheets(t)
	for _, sheet := range slices.Concat(safe, unsafe) {
		for _, st := range packetmatrix.Packets(sheet) {
			name := Judge(packetmatrix.Single(sheet, st))
			if isMarked := name != "" && name != PortZero && name != NoAddress; isMarked != sheet.Header.TargetOnly {
				t.Errorf("%s: %s: the core's judgment is %q", sheet.Name(), st.Text(), name)
			}
		}
	}
	for _, f := range guard.Take(nil) {
		t.Error(f.Report)
	}
}

func TestAnotherJudgmentIsAFaultWithItsCase(t *testing.T) {
	safe, unsafe := sheets(t)
	for want, tc := range map[string]struct {
		sheet *scenario.Case
		marks []string
	}{
		"the rule name holds back a packet that is safe for Redis": {safe[0], []string{"name"}},
		"a packet that is unsafe for Redis passes as safe":         {unsafe[0], nil},
	} {
		packet := packetmatrix.Packets(tc.sheet)[1]
		(&simulation{source: tc.sheet}).holdToRecording(packet, tc.marks, nil)
		found := guard.Take(nil)
		if len(found) != 1 || found[0].Key != want {
			t.Fatalf("want the fault %q, got %+v", want, found)
		}
		if text := string(found[0].Case); !strings.Contains(text, packet.Text()) || strings.Count(text, "p inject") != 1 {
			t.Errorf("want a case that sends only %s, got:\n%s", packet.Text(), text)
		}
	}
}
