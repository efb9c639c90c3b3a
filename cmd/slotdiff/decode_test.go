package main

import (
	"bytes"
	"encoding/hex"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/app/traffic"
	fixture "github.com/slotdiff/slotdiff/fixtures/bus"
	"github.com/slotdiff/slotdiff/harness/peer/capture"
	"github.com/slotdiff/slotdiff/internal/textfile"
)

func decoded(t *testing.T, input []byte) string {
	t.Helper()
	var out strings.Builder
	if err := decode(&out, inMemory(input).SectionReader, &traffic.Printer{}, false); err != nil {
		t.Fatalf("%v\n%.300s", err, input)
	}
	return out.String()
}

// Every packet that was captured from real Redis reads the same in each form in which people have it.
func TestDecodeForms(t *testing.T) {
	for _, f := range fixture.Captures() {
		want := decoded(t, f.Frame)
		digits := hex.EncodeToString(f.Frame)
		var colons strings.Builder
		for i := 0; i < len(digits); i += 2 {
			colons.WriteString(digits[i:i+2] + ":")
		}
		dump := hex.Dump(f.Frame)
		for name, input := range map[string][]byte{
			"hex":        []byte(digits),
			"0x":         []byte("0x" + digits),
			"colons":     []byte(colons.String()),
			"hexdump -C": []byte(dump),
			"PowerShell": textfile.Form{Mark: textfile.UTF16LE, LineEnd: "\r\n"}.Encode([]byte(dump)),
			"Windows":    textfile.Form{Mark: textfile.UTF8, LineEnd: "\r\n"}.Encode([]byte(dump)),
		} {
			if got := decoded(t, input); got != want {
				t.Errorf("%s, %s:\n%s\nwant\n%s", f.Name, name, got, want)
			}
		}
		if got := decoded(t, append([]byte("the end of another"),
			f.Frame...)); got != "# 18 bytes left out: the beginning of this packet is not in the capture\n"+want {
			t.Errorf("%s, joined late:\n%s", f.Name, got)
		}
	}
}

// A capture without packets of the bus is an error that says what it has.
func TestDecodeWithoutPackets(t *testing.T) {
	from, to := netip.MustParseAddrPort("127.0.0.1:40001"), netip.MustParseAddrPort("127.0.0.1:7000")
	for sent, want := range map[string]string{
		"":                        "no cluster-bus packet: the input has no TCP data",
		"SSH-2.0-x\r\n":           "no cluster-bus packet and no command, only other traffic: 127.0.0.1:40001 -> 127.0.0.1:7000. The bus port",
		"\x16\x03\x01 a greeting": "Some of it is encrypted by TLS",
	} {
		var file, out bytes.Buffer
		w, err := capture.NewWriter(&file, "", "oracle")
		if err != nil {
			t.Fatal(err)
		}
		for _, ev := range []capture.Event{{Kind: capture.Open}, {Kind: capture.Data, Bytes: []byte(sent)}} {
			ev.At, ev.Side, ev.From, ev.To = time.Unix(1, 0), "oracle", from, to
			if err := w.Write(ev); err != nil {
				t.Fatal(err)
			}
		}
		if err := w.Flush(); err != nil {
			t.Fatal(err)
		}
		if err := decode(&out, inMemory(file.Bytes()).SectionReader, &traffic.Printer{}, false); err == nil || !strings.Contains(err.Error(), want) || out.Len() > 0 {
			t.Errorf("%q: %v, want %s\n%s", sent, err, want, out.String())
		}
	}
}
