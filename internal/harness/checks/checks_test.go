package checks

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/known"
)

func TestEveryFormatHasItsRow(t *testing.T) {
	if After(known.LatestFormat) != 0 || len(added) != known.LatestFormat+1 {
		t.Errorf("the table does not end at format %d", known.LatestFormat)
	}
	const later = NativeConf | Strict | FuzzFacts | Fields | Counts | Leaks | Inputs | Swarm | UsedState | SwarmAnswers | Packets | Storms | PacketMatrix | ShortWaits |
		AllInvariants | WrongInputs | NewCommands | IPAddresses
	if got := After(known.Format); got != later {
		t.Errorf("format %d predates %b", known.Format, got)
	}
}
