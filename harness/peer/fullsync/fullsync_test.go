package fullsync

import (
	"slices"
	"strings"
	"testing"
)

func TestSnapshotIsReadOnlyWhenComplete(t *testing.T) {
	for end, head := range map[End]string{Length: "snapshot of a known length", Mark: "snapshot that ends with a mark"} {
		b := Snapshot{Keys: []Key{{"k", "v"}, {"big", strings.Repeat("x", 300)}}, Libraries: []string{"f"}, End: end}.Bytes()
		for i := range b {
			if _, n := Next(b[:i]); n != 0 {
				t.Fatalf("%s: the first %d of %d bytes count as a message", end, i, len(b))
			}
		}
		m, n := Next(append(b, "*1\r\n"...))
		want := []string{head + `, format "REDIS0010"`, `  "big" 300 bytes`, `  "k" "v"`, "  a library"}
		if got := m.Lines(true); n != len(b) || !slices.Equal(got, want) {
			t.Errorf("%s: got %q in %d bytes, want %q in %d", end, got, n, want, len(b))
		}
	}
	if _, n := Next(Snapshot{End: WrongMark}.Bytes()); n != 0 {
		t.Error("a wrong mark ends a snapshot")
	}
}

func TestEntries(t *testing.T) {
	const end = "\xff\x00\x00\x00\x00\x00\x00\x00\x00"
	for file, want := range map[string]string{
		"\x00\x01k\xc0\xff" + end:                                     `"k" "-1"`,
		"\x00\x01k\xc1\x00\x01" + end:                                 `"k" "256"`,
		"\x00\x01k\xc2\x00\x00\x00\x80" + end:                         `"k" "-2147483648"`,
		"\x00\x01k\xc3\x02\x41\x00ab" + end:                           `"k" 256 bytes, compressed`,
		"\xfb\x01\x01\xf4\x01\x01\x01\xfc12345678\x00\x01k\x00" + end: `"k" "", expires`,
		"\x00\x01k\x81\xff\xff\xff\xff\xff\xff\xff\xff":               "unreadable: it ends too early",
		"\x04":         "unreadable: it has an entry of type 4, which is no string",
		"\xff12345678": "unreadable: its checksum is wrong",
		end + "x":      "unreadable: bytes follow its checksum",
	} {
		if got := (Message{end: Length, file: []byte("REDIS0013" + file)}).Lines(false)[1:]; !slices.Equal(got, []string{"  " + want}) {
			t.Errorf("%q: got %q, want %q", file, got, want)
		}
	}
}

func TestLinesHideWhatVaries(t *testing.T) {
	id := strings.Repeat("a", replIDLen)
	for line, want := range map[string][3]string{
		"+FULLRESYNC " + id + " 7":  {"+FULLRESYNC <replid> 7", id, ""},
		"+FULLRESYNC short 7":       {"+FULLRESYNC short 7", "", ""},
		"+RDBCHANNELSYNC 12":        {"+RDBCHANNELSYNC <channel>", "", "12"},
		"$ENDOFF:7 " + id + " 0 12": {"$ENDOFF:7 <replid> 0 <channel>", id, "12"},
		"":                          {"keepalive", "", ""},
	} {
		m, _ := Next([]byte(line + "\r\n"))
		if got := [3]string{m.Lines(false)[0], m.ReplID, m.Channel}; got != want {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}
