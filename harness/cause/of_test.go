package cause

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

func TestClosingPacketIsNoTrigger(t *testing.T) {
	var text string
	for _, step := range []string{
		"node a", "puppet p", "p dial a", "p send FAIL about=$a.id", "p send PING totlen=9", "p recv MFSTART within=1s", "snapshot a state",
	} {
		text += "\n" + step + "\n----\n"
	}
	c := casetest.Parse(t, "x.case", text)
	c.Header.Source = causekey.BusEpisode
	steps := c.StepList()
	if closed, state := trigger(c, steps[5].Line), trigger(c, steps[6].Line); closed != causekey.ClosingPacket || state != "FAIL" {
		t.Errorf("the link is closed after %q, and the state is read after %q", closed, state)
	}
}
