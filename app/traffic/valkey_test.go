package traffic

import (
	"bytes"
	"io"
	"strings"
	"testing"

	fixture "github.com/slotdiff/slotdiff/fixtures/bus"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Every packet of a Valkey cluster is found, accepted and written back as it was, also by way of its text.
func TestValkeyCluster(t *testing.T) {
	file := fixture.ValkeyCluster()
	tr, err := Read(io.NewSectionReader(bytes.NewReader(file), 0, int64(len(file))))
	if err != nil || len(tr.Nodes) != 6 {
		t.Fatalf("%d nodes, %v", len(tr.Nodes), err)
	}
	packets, light := 0, 0
	for e := range tr.Events() {
		if !e.Bus {
			continue
		}
		text := packetText(e)
		var fromText bus.Packet
		if e.Err != nil || e.Packet == nil || strings.Contains(text, "#") || fromText.UnmarshalText([]byte(text)) != nil {
			t.Fatalf("%s: %v\n%s", e.Clock(), e.Err, text)
		}
		if !bytes.Equal(e.Packet.Append(nil), e.Bytes) || !bytes.Equal(fromText.Append(nil), e.Bytes) || e.Sender.IsZero() && !e.Packet.Light {
			t.Errorf("%s: something is lost of\n%s", e.Clock(), text)
		}
		if packets++; e.Packet.Light {
			light++
		}
	}
	if want := bytes.Count(file, []byte(bus.Signature)); packets != want || light != 6 {
		t.Errorf("%d packets of %d, and %d light ones of 6", packets, want, light)
	}
}
