package bus_test

import (
	"bufio"
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	fixture "github.com/slotdiff/slotdiff/fixtures/bus"
	"github.com/slotdiff/slotdiff/wire/bus"
)

func TestValkeyCaptures(t *testing.T) {
	var all strings.Builder
	for _, c := range fixture.ValkeyCaptures() {
		all.WriteString(c.Text)
		if !strings.HasPrefix(c.Source, "valkey 9.1") || bus.Detect(c.Frame) != bus.Valkey {
			t.Errorf("%s is from %s, and in the dialect %s", c.Name, c.Source, bus.Detect(c.Frame))
		}
		if v := bus.Valkey.Check(c.Frame); v.Rule != bus.RuleNone {
			t.Errorf("%s: %s", c.Name, v)
		}
		if got := bus.Valkey.FrameText(c.Frame); got != c.Text {
			t.Errorf("%s: the text is\n%s\nwant\n%s", c.Name, got, c.Text)
		}
	}
	want := []string{"PUBLISH header=light", "PUBLISHSHARD header=light"}
	for f := bus.FlagLightPublish; f <= bus.FlagPrimaryFailed; f <<= 1 {
		want = append(want, ","+bus.Valkey.FlagsText(f))
	}
	for e := range bus.ExtType(bus.ValkeyExtCount) {
		want = append(want, "ext "+bus.Valkey.ExtName(e)+" ")
	}
	for _, what := range want {
		if !strings.Contains(all.String(), what) {
			t.Errorf("no capture has %q", what)
		}
	}
	for _, c := range fixture.Captures() {
		if c.Source != fixture.Handmade && bus.Detect(c.Frame) != bus.Redis {
			t.Errorf("%s is taken for Valkey's", c.Name)
		}
	}
}

// The package's functions speak Redis's dialect, whatever the bytes look like.
func TestFunctionsDoNotDetect(t *testing.T) {
	light := fixture.Get("valkey/publish_light").Frame
	if v := bus.Check(light); v.Rule != bus.RuleLengthBelowHeader {
		t.Errorf("Check of a light packet: %s", v)
	}
	if p, err := bus.Parse(light); err == nil {
		t.Errorf("a light packet parses: %+v", p.Body)
	}
	if p := mustParse(t, fixture.Get("valkey/publish_light_long").Frame); p.Light || p.Type != 0x8004 {
		t.Errorf("a long light packet has type %s", p.Type)
	}
	text := bus.FrameText(fixture.Get("valkey/pong_full").Frame)
	for _, want := range []string{"extensions,0x1800 ", "ext secret payload=", "ext 6 payload=1b58"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in\n%s", want, text)
		}
	}
	if slices.Contains(bus.Rules(), bus.RuleLightType) {
		t.Error("Rules has one of Valkey")
	}
}

func TestFramingOfEitherDialect(t *testing.T) {
	for _, c := range []struct {
		words string
		need  int // bytes
		want  int // the length, or 0 for an error
	}{
		{"PING", 8, bus.HeaderLen},
		{"PING totlen=8", 8, 8},
		{"PING totlen=14 sig=00000000", 14, 14},
		{"PING totlen=15", 8, 0},
		{"PING totlen=16", 14, 0},
		{"PUBLISH header=light", 14, 24},
		{"PUBLISH header=light sig=00000000", 8, 0},
	} {
		frame := mustBuild(t, c.words)
		prefix, err := bus.PeekPrefix(bufio.NewReader(bytes.NewReader(frame)))
		if err != nil || len(prefix) != c.need {
			t.Errorf("%s: a prefix of %d bytes, %v; want %d", c.words, len(prefix), err, c.need)
		}
		if n, err := bus.AnyFrameLen(prefix); n != c.want || (err != nil) != (c.want == 0) {
			t.Errorf("%s: length %d, %v; want %d", c.words, n, err, c.want)
		}
	}
}

func TestLightHeaderWords(t *testing.T) {
	tmpl := bus.Header{Port: 7000, CurrentEpoch: 5, Sender: bus.IDFrom(strings.Repeat("a", bus.IDLen))}
	words := []string{"PUBLISH", "channel=news", "message=hello"}
	want := fixture.Get("valkey/publish_light").Frame
	if got, err := bus.Build(tmpl, append(words, "header=light"), nil); err != nil || !bytes.Equal(got, want) {
		t.Errorf("Build: %x, %v; Valkey sends %x", got, err, want)
	}
	if full, _ := bus.Build(tmpl, words, nil); !bytes.Equal(bus.Lighten(full), want) {
		t.Errorf("Lighten: %x; Valkey sends %x", bus.Lighten(full), want)
	}
	for word, want := range map[string]string{"offset=1": `a light header has no field "offset"`, "header=heavy": `"heavy": want light`} {
		if _, err := bus.Build(tmpl, []string{"PUBLISH", "header=light", word}, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", word, err, want)
		}
	}
}

// FuzzValkeyParse is FuzzBusParse for Valkey's dialect.
func FuzzValkeyParse(f *testing.F) {
	for _, c := range slices.Concat(fixture.ValkeyCaptures(), fixture.Captures()) {
		f.Add(c.Frame)
	}
	for _, c := range checkCases {
		frame := mustBuild(f, c.words, c.lines...)
		if f.Add(frame); len(frame) >= bus.HeaderLen {
			f.Add(bus.Lighten(frame))
		}
	}
	f.Add(mustBuild(f, "PING", "ext zone "+strings.Repeat("z", 1<<16), "ext client_port 1"))
	f.Fuzz(func(t *testing.T, b []byte) {
		v := bus.Valkey.Check(b)
		if !slices.Contains(bus.Valkey.Rules(), v.Rule) {
			t.Fatalf("the rule %s is not listed", v.Rule)
		}
		p, err := bus.Valkey.Parse(b)
		if err != nil {
			fe, ok := errors.AsType[*bus.FormatError](err)
			if !ok || fe.Offset < 0 || fe.Offset > len(b) || v.Action == bus.Accept {
				t.Fatalf("%s, and %v", v, err)
			}
			return
		}
		text := bus.Valkey.AppendText(nil, p)
		var q bus.Packet
		if err := q.UnmarshalText(text); err != nil {
			t.Fatalf("%v in\n%s", err, text)
		}
		if !bytes.Equal(p.Append(nil), b) || !bytes.Equal(q.Append(nil), b) {
			t.Fatalf("something is lost of %x:\n%s", b, text)
		}
	})
}
