package payload

import (
	"slices"
	"testing"
)

// dumped is a payload that Redis 8.6.3 accepts.
const dumped = "\r\x11\x11\x00\x00\x00\r\x00\x00\x00\x02\x00\x00\x01a\x03\x01b\xff\x0c\x00\xe3\xedJ\xaa/f`\\"

func TestSealedIsTheReverseOfRead(t *testing.T) {
	if p, _ := Read([]byte(dumped)); !p.Intact || p.Sealed() != dumped {
		t.Errorf("got %+v, sealed as %q", p, p.Sealed())
	}
}

func TestDamaged(t *testing.T) {
	original := Payload{Body: "\x00\x02hi", Version: 12}
	var bodies []string
	for _, p := range original.Damaged() {
		if read, _ := Read([]byte(p.Sealed())); read != p || p.Body == original.Body || slices.Contains(bodies, p.Body) {
			t.Errorf("%+v is the original, a repetition, or not what is read: %+v", p, read)
		}
		bodies = append(bodies, p.Body)
	}
	for _, want := range []string{"\x12\x02hi", "\x00\x03hi", "\x00\x02gi", "\x00\x02h\xff", "\x00\x81\x80\x00\x00\x00\x00\x00\x00\x02hi"} {
		if !slices.Contains(bodies, want) {
			t.Errorf("no body is %q", want)
		}
	}
}
