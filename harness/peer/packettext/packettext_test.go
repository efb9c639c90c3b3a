package packettext

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/bus/vectors"
	"github.com/slotdiff/slotdiff/wire/bus"
)

var template = bus.Header{Sig: [4]byte([]byte(bus.Signature)), Ver: bus.Version, Sender: bus.IDFrom("p"), Port: 1, CPort: 2}

// A damaged packet is spelled as its own type, with the field that is wrong.
func TestDamagedPackets(t *testing.T) {
	for _, tc := range []struct{ sent, line, spelled, explained string }{
		{
			"PING raw@7=d9 raw@13=09 append=000000000000000000", "", "MODULE totlen=2265 truncate=2265",
			"MODULE of 2265 bytes; module at offset 2256: 9 bytes of 13; rule module-short",
		},
		{"PING raw@15=03", "", "PING count=3", "PING of 2256 bytes; gossip[0] at offset 2256: 0 bytes of 104; rule length-mismatch"},
		{"PING raw@13=03", "", "FAIL totlen=2256 truncate=2256", "FAIL of 2256 bytes; about at offset 2256: 0 bytes of 40; rule length-mismatch"},
		{"PONG raw@23=09 truncate=30", "", "PONG currentEpoch=9 truncate=30", "PONG of 30 bytes; header at offset 0: 30 bytes of 2256; rule frame-length"},
		{
			"MEET raw@2259=0c", `ext hostname "h"`, "MEET mflags=040000 | ext hostname payload=6800000000000000 len=12",
			"MEET of 2272 bytes; ext[0] at offset 2256: length 12 is not a multiple of 8; rule ext-padding",
		},
		{
			"PUBLISH channel=c message=m raw@2263=09", "", `PUBLISH raw@2263=09 | publish channel="c" message="m"`,
			"PUBLISH of 2266 bytes; message at offset 2265: 1 bytes of 9; rule length-mismatch",
		},
	} {
		frame, err := bus.Build(template, strings.Fields(tc.sent), []string{tc.line})
		if err != nil {
			t.Fatal(err)
		}
		words, lines := Spell(bus.Redis, template, frame)
		if got := strings.Join(words, " ") + " | " + strings.Join(lines, " | "); !strings.HasPrefix(got, tc.spelled) {
			t.Errorf("%s is spelled %s, want %s", tc.sent, got, tc.spelled)
		}
		if got := Explain(frame); got != tc.explained {
			t.Errorf("%s is %s, want %s", tc.sent, got, tc.explained)
		}
	}
}

// Whatever the damage, the words give exactly the bytes, and those without a template do so for any puppet.
func TestSpellingIsExact(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, d := range bus.Dialects() {
		frames, _ := vectors.OnePerRule(d)
		for range 2000 {
			frame := bytes.Clone(frames[random.IntN(len(frames))])
			for range random.IntN(4) {
				near := []int{0, bus.HeaderLen - 48, random.IntN(len(frame))}[random.IntN(3)]
				frame[min(len(frame)-1, near+random.IntN(64))] = byte(random.IntN(256) >> random.IntN(8))
			}
			frame = frame[:len(frame)-random.IntN(2)*random.IntN(len(frame))]
			for _, known := range []*bus.Header{&template, nil} {
				words, lines := spell(d, known, frame)
				if got, err := bus.Build(template, words, lines); err != nil || !bytes.Equal(got, frame) {
					t.Fatalf("%v %q gives other bytes: %v", words, lines, err)
				}
			}
		}
	}
}
