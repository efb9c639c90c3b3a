package hexdump_test

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"strings"
	"testing"

	fixture "github.com/slotdiff/slotdiff/fixtures/bus"
	"github.com/slotdiff/slotdiff/harness/peer/capture/hexdump"
)

var mark = []byte("RCmb")

// sample is short, has a run of equal lines, text that looks like hex, and ends within a word.
var sample = append(append([]byte("RCmb\x00\x00\x08\xd0\x00\x01Cabc ef"), make([]byte, 40)...), "\xd0 12 ab\x01"...)

// forms are what the tools print for sample.
var forms = map[string]string{
	"xxd": `00000000: 5243 6d62 0000 08d0 0001 4361 6263 2065  RCmb......Cabc e
00000010: 6600 0000 0000 0000 0000 0000 0000 0000  f...............
00000020: 0000 0000 0000 0000 0000 0000 0000 0000  ................
00000030: 0000 0000 0000 0000 00d0 2031 3220 6162  .......... 12 ab
00000040: 01                                       .`,
	"xxd -g1 -c8 of its end": "00000038: 00 d0 20 31 32 20 61 62  .. 12 ab\n00000040: 01                       .",
	"xxd -e -g4": `00000000: 626d4352 d0080000 61430100 65206362  RCmb......Cabc e
00000010: 00000066 00000000 00000000 00000000  f...............
00000020: 00000000 00000000 00000000 00000000  ................
00000030: 00000000 00000000 3120d000 62612032  .......... 12 ab
00000040:       01                             .`,
	"hexdump -C": `00000000  52 43 6d 62 00 00 08 d0  00 01 43 61 62 63 20 65  |RCmb......Cabc e|
00000010  66 00 00 00 00 00 00 00  00 00 00 00 00 00 00 00  |f...............|
00000020  00 00 00 00 00 00 00 00  00 00 00 00 00 00 00 00  |................|
00000030  00 00 00 00 00 00 00 00  00 d0 20 31 32 20 61 62  |.......... 12 ab|
00000040  01                                                |.|
00000041`,
	"hexdump": `0000000 4352 626d 0000 d008 0100 6143 6362 6520
0000010 0066 0000 0000 0000 0000 0000 0000 0000
0000020 0000 0000 0000 0000 0000 0000 0000 0000
0000030 0000 0000 0000 0000 d000 3120 2032 6261
0000040 0001
0000041`,
	"od": `0000000 041522 061155 000000 150010 000400 060503 061542 062440
0000020 000146 000000 000000 000000 000000 000000 000000 000000
0000040 000000 000000 000000 000000 000000 000000 000000 000000
0000060 000000 000000 000000 000000 150000 030440 020062 061141
0000100 000001
0000101`,
	"od -t x1": `0000000 52 43 6d 62 00 00 08 d0 00 01 43 61 62 63 20 65
0000020 66 00 00 00 00 00 00 00 00 00 00 00 00 00 00 00
0000040 00 00 00 00 00 00 00 00 00 00 00 00 00 00 00 00
0000060 00 00 00 00 00 00 00 00 00 d0 20 31 32 20 61 62
0000100 01
0000101`,
	"od -A d -t x1z": `0000000 52 43 6d 62 00 00 08 d0 00 01 43 61 62 63 20 65  >RCmb......Cabc e<
0000016 66 00 00 00 00 00 00 00 00 00 00 00 00 00 00 00  >f...............<
0000032 00 00 00 00 00 00 00 00 00 00 00 00 00 00 00 00  >................<
0000048 00 00 00 00 00 00 00 00 00 d0 20 31 32 20 61 62  >.......... 12 ab<
0000064 01                                               >.<
0000065`,
	"od -b": `0000000 122 103 155 142 000 000 010 320 000 001 103 141 142 143 040 145
0000020 146 000 000 000 000 000 000 000 000 000 000 000 000 000 000 000
0000040 000 000 000 000 000 000 000 000 000 000 000 000 000 000 000 000
0000060 000 000 000 000 000 000 000 000 000 320 040 061 062 040 141 142
0000100 001
0000101`,
	"Wireshark, hex dump": `0000   52 43 6d 62 00 00 08 d0 00 01 43 61 62 63 20 65   RCmb......Cabc e
0010   66 00 00 00 00 00 00 00 00 00 00 00 00 00 00 00   f...............
0020   00 00 00 00 00 00 00 00 00 00 00 00 00 00 00 00   ................
0030   00 00 00 00 00 00 00 00 00 d0 20 31 32 20 61 62   .......... 12 ab
0040   01                                                .`,
	"Wireshark, offset and hex": `0000   52 43 6d 62 00 00 08 d0 00 01 43 61 62 63 20 65
0010   66 00 00 00 00 00 00 00 00 00 00 00 00 00 00 00
0020   00 00 00 00 00 00 00 00 00 00 00 00 00 00 00 00
0030   00 00 00 00 00 00 00 00 00 d0 20 31 32 20 61 62
0040   01`,
}

func parse(t *testing.T, text string) []byte {
	t.Helper()
	parts, err := hexdump.Parse(text, mark)
	if err != nil || len(parts) != 1 {
		t.Fatalf("%d parts, %v\n%s", len(parts), err, text)
	}
	return parts[0]
}

func TestDumps(t *testing.T) {
	for name, text := range forms {
		want := sample
		if strings.Contains(name, "its end") {
			want = sample[0x38:]
		}
		if got := parse(t, text); !bytes.Equal(got, want) {
			t.Errorf("%s:\ngot  %x\nwant %x", name, got, want)
		}
	}
}

// This decodes one bus packet from plain formats, and from a dump that omits repeated lines.
func TestPlain(t *testing.T) {
	want := fixture.Get("ping_full").Frame
	digits := hex.EncodeToString(want)
	join := func(before, between, after string) string {
		var b strings.Builder
		for i := 0; i < len(digits); i += 2 {
			if i > 0 {
				b.WriteString(between)
			}
			b.WriteString(before + digits[i:i+2])
		}
		return b.String() + after
	}
	var wrapped strings.Builder // a long word that a mail program broke at an odd place
	for i := 0; i < len(digits); i += 71 {
		wrapped.WriteString(digits[i:min(i+71, len(digits))] + "\n")
	}
	for name, text := range map[string]string{
		"one word":       digits,
		"capitals":       strings.ToUpper(digits),
		"0x":             "0x" + digits,
		"blanks":         join("", " ", "\n"),
		"colons":         join("", ":", ":"),
		"hyphens":        join("", "-", ""),
		"list":           join("0x", ", ", ","),
		"wrapped":        wrapped.String(),
		"comments":       "# a packet\n// of the bus\n" + digits,
		"C array":        "char peer0_0[] = { /* Packet 4 */\n" + join("0x", ", ", "") + " };\nunsigned int peer0_len = 2256;\n",
		"Go slice":       "b := []byte{" + join("0x", ", ", ",\n") + "}",
		"escapes":        join(`\x`, "", ""),
		"quoted":         `"` + join(`\x`, "", `"`),
		"Wireshark":      `"` + join(`\x`, "\" \\\n\"", `"`),
		"hex.Dump":       hex.Dump(want),
		"repeated lines": repeated(hex.Dump(want)) + fmt.Sprintf("%08x\n", len(want)),
		"words swapped":  swapped(want),
	} {
		if got := parse(t, text); !bytes.Equal(got, want) {
			t.Errorf("%s: %d bytes, want %d:\n%.200s", name, len(got), len(want), text)
		}
	}
}

// repeated replaces repeated lines with a *, as hexdump, od and xxd -a do.
func repeated(dump string) string {
	var out strings.Builder
	last, star := "", false
	for line := range strings.Lines(dump) {
		_, shown, _ := strings.Cut(line, " ")
		if shown != last {
			out.WriteString(line)
		} else if !star {
			out.WriteString("*\n")
		}
		star = shown == last
		last = shown
	}
	return out.String()
}

func swapped(b []byte) string {
	var out strings.Builder
	for i := 0; i+1 < len(b); i += 2 {
		fmt.Fprintf(&out, " %02x%02x", b[i+1], b[i])
	}
	return out.String()
}

// Dumps of several packets, or of both ends of a connection, are split into parts.
func TestSeveral(t *testing.T) {
	const text = `12:00:00.000001 IP 127.0.0.1.40001 > 127.0.0.1.17000: Flags [P.], length 18
	0x0000:  4500 0008 0102 0304 0506 0708 090a 0b0c  E...............
	0x0010:  abcd                                     ..
12:00:00.000002 IP 127.0.0.1.17000 > 127.0.0.1.40001: Flags [.], length 0
	0x0000:  4500 0008                                E...
`
	parts, err := hexdump.Parse(text, mark)
	if err != nil || len(parts) != 2 || len(parts[0]) != 18 || len(parts[1]) != 4 {
		t.Errorf("tcpdump -X: %x %v", parts, err)
	}
	const follow = `00000000  52 43 6d 62 00 00 08 d0  00 01 43 61 62 63 20 65   RCmb.... ..Cabc e
    00000000  52 43 6d 62                                        RCmb
00000010  66                                                 f
    00000004  01 02                                              ..
`
	parts, err = hexdump.Parse(follow, mark)
	if err != nil || len(parts) != 2 || string(parts[0]) != string(sample[:17]) || string(parts[1]) != "RCmb\x01\x02" {
		t.Errorf("two ends: %q %v", parts, err)
	}
}

func TestErrors(t *testing.T) {
	for text, want := range map[string]string{
		"hello":                `line 1: "hello" is not hex`,
		"52 43\n6d 6x":         `line 2: "6x" is not hex`,
		"52 436 6d":            `line 1: "436" has an odd number of digits`,
		"5243\n6d6\n":          "line 2: an odd number of hex digits: one is missing",
		`"\x52\q"`:             `line 1: the escape \q is not known`,
		`"\x52`:                "line 1: a string without its closing quote",
		"0000: 5243\n0004: 6d": `line 1: "5243" does not have the number of hex bytes that the offsets imply`,
		"00000000: 5243 6d62 0000 08d0  RCmb....\n00000008: 52g3 6d62 0000 08d0  RCmb....\n00000010: 52": `line 2: "52g3 6d62 0000 08d0 ..." does not have the number`,
		"00000000  52 43\n00000002  52 43\n*\n00000005":                                                  "line 4: offset 00000005, but 4 bytes precede it",
	} {
		parts, err := hexdump.Parse(text, mark)
		if err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: %x, %v\nwant %s", text, parts, err, want)
		}
	}
	if parts, err := hexdump.Parse("# nothing\n\n", mark); err != nil || parts != nil {
		t.Errorf("nothing: %x %v", parts, err)
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range forms {
		f.Add(text)
	}
	f.Add("0000:\n*\n0010: 00")
	f.Add(`b'\x52\n'`)
	f.Fuzz(func(t *testing.T, text string) {
		parts, err := hexdump.Parse(text, mark)
		if err != nil && parts != nil {
			t.Errorf("parts %x with error %v", parts, err)
		}
		for _, p := range parts {
			again, err := hexdump.Parse(hex.Dump(p), nil)
			if err != nil || len(again) != 1 || !bytes.Equal(again[0], p) {
				t.Errorf("%x comes back as %x, %v", p, again, err)
			}
		}
	})
}
