package bus_test

import (
	"bytes"
	"errors"
	"slices"
	"strconv"
	"testing"

	fixture "github.com/slotdiff/slotdiff/fixtures/bus"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// FuzzBusParse: no panic, nothing but an error on error, and no loss, neither in bytes nor in text.
func FuzzBusParse(f *testing.F) {
	seeds := fixture.Captures()
	if len(seeds) < bus.TypeCount {
		f.Fatalf("%d seeds", len(seeds))
	}
	for _, c := range seeds {
		f.Add(c.Frame)
	}
	for _, c := range checkCases {
		f.Add(mustBuild(f, c.words, c.lines...))
	}
	var d bus.Decoder
	f.Fuzz(func(t *testing.T, b []byte) {
		n, err := bus.FrameLen(b)
		if err != nil && n != 0 {
			t.Fatalf("FrameLen: %d and %v", n, err)
		}
		v := bus.Check(b)
		p, err := bus.Parse(b)
		if err != nil {
			var fe *bus.FormatError
			if p != nil || !errors.As(err, &fe) || fe.Offset < 0 || fe.Offset > len(b) {
				t.Fatalf("%v and %v", p, err)
			}
			if v.Action == bus.Accept {
				t.Fatalf("it is accepted and does not parse: %v", err)
			}
			return
		}
		if got := p.Append(nil); !bytes.Equal(got, b) {
			t.Fatalf("loss:\n%x\n%x", got, b)
		}
		text, err := p.MarshalText()
		if err != nil {
			t.Fatal(err)
		}
		var q bus.Packet
		if err := q.UnmarshalText(text); err != nil {
			t.Fatalf("%v in\n%s", err, text)
		}
		if got := q.Append(nil); !bytes.Equal(got, b) {
			t.Fatalf("the text form loses something:\n%s", text)
		}
		if dp, err := d.Decode(b); err != nil || !bytes.Equal(dp.Append(nil), b) {
			t.Fatalf("the decoder loses something, or fails: %v", err)
		}
	})
}

// FuzzBusText: what is read as a text form is written as one that reads the same.
func FuzzBusText(f *testing.F) {
	for _, c := range fixture.Captures() {
		f.Add(c.Text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var p bus.Packet
		if err := p.UnmarshalText([]byte(text)); err != nil {
			if p.Header != (bus.Header{}) || p.Body != nil {
				t.Fatal("the packet is not zero after an error")
			}
			return
		}
		again, err := p.MarshalText()
		if err != nil {
			t.Fatal(err)
		}
		var q bus.Packet
		if err := q.UnmarshalText(again); err != nil {
			t.Fatalf("%v in\n%s", err, again)
		}
		if !bytes.Equal(p.Append(nil), q.Append(nil)) {
			t.Fatalf("loss:\n%s\n%s", text, again)
		}
	})
}

// BenchmarkCodec measures each operation on a PING with every extension, and with 3 gossip entries or 30.
func BenchmarkCodec(b *testing.B) {
	for _, times := range []int{1, 10} {
		p := mustParse(b, fixture.Get("ping_full").Frame)
		ping := p.Body.(*bus.Ping)
		ping.Gossip = slices.Repeat(ping.Gossip, times)
		b.Run(strconv.Itoa(len(ping.Gossip)), func(b *testing.B) { benchmarkCodec(b, p.Seal()) })
	}
}

func benchmarkCodec(b *testing.B, p *bus.Packet) {
	frame := p.Append(nil)
	text, err := p.MarshalText()
	if err != nil {
		b.Fatal(err)
	}
	var d bus.Decoder
	var buf []byte
	for _, op := range []struct {
		name string
		run  func() error
	}{
		{"Parse", func() error { _, err := bus.Parse(frame); return err }},
		{"Decode", func() error { _, err := d.Decode(frame); return err }},
		{"Append", func() error { buf = p.Append(buf[:0]); return nil }},
		{"Check", func() error { bus.Check(frame); return nil }},
		{"AppendText", func() (err error) { buf, err = p.AppendText(buf[:0]); return err }},
		{"UnmarshalText", func() error { return new(bus.Packet).UnmarshalText(text) }},
	} {
		b.Run(op.name, func(b *testing.B) {
			b.SetBytes(int64(len(frame)))
			b.ReportAllocs()
			for b.Loop() {
				if err := op.run(); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
