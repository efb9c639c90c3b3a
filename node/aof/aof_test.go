package aof

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/wire/resp"
)

func commands(lines ...string) []byte {
	var b []byte
	for _, l := range lines {
		b = resp.AppendCommandStrings(b, strings.Fields(l)...)
	}
	return b
}

// load reads a log and returns its commands, one per line.
func load(t *testing.T, dir string, truncate bool) (*Log, string, Loaded, error) {
	t.Helper()
	l := open(t, dir)
	var got []string
	done, err := l.LoadInto(truncate, Into{
		Run: func(argv [][]byte) error {
			got = append(got, string(bytes.Join(argv, []byte(" "))))
			return nil
		},
		Snapshot: readSnapshot,
	})
	return l, strings.Join(got, "\n"), done, err
}

// readSnapshot accepts the 9-byte header of version 13 as a complete RDB file, and reads past it.
func readSnapshot(from io.Reader) (int64, error) {
	b, err := io.ReadAll(from)
	if err == nil && !strings.HasPrefix(string(b), "REDIS0013") {
		err = errors.New("another version")
	}
	return 9, err
}

func open(t *testing.T, dir string) *Log {
	t.Helper()
	l, err := Open(dir, "ad", "x.aof")
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func TestLifecycle(t *testing.T) {
	dir := t.TempDir()
	l, got, done, err := load(t, dir, false)
	if err != nil || got != "" || done.Files != nil {
		t.Fatal(got, done, err)
	}
	if err := errors.Join(l.Start(), l.Append(commands("SET a 1")), l.Append(commands("SET b 2")), l.Close()); err != nil {
		t.Fatal(err)
	}
	l, got, done, err = load(t, dir, false)
	if err != nil || got != "SET a 1\nSET b 2" || len(done.Files) != 2 {
		t.Fatalf("%q %+v %v", got, done, err)
	}
	// After a restart, writes go to the same incremental file.
	if err := errors.Join(l.Start(), l.Append(commands("DEL a")), l.Close()); err != nil {
		t.Fatal(err)
	}
	l, got, _, err = load(t, dir, false)
	if err != nil || got != "SET a 1\nSET b 2\nDEL a" {
		t.Fatalf("%q %v", got, err)
	}
	// A new base replaces all of it, and the old files are gone.
	if err := errors.Join(l.Renew(commands("SET b 2")), l.Append(commands("SET c 3")), l.Close()); err != nil {
		t.Fatal(err)
	}
	if _, got, _, err = load(t, dir, false); err != nil || got != "SET b 2\nSET c 3" {
		t.Fatalf("%q %v", got, err)
	}
	files, err := os.ReadDir(filepath.Join(dir, "ad"))
	var names []string
	for _, f := range files {
		names = append(names, f.Name())
	}
	if want := "x.aof.2.base.aof x.aof.2.incr.aof x.aof.manifest"; err != nil || strings.Join(names, " ") != want {
		t.Errorf("%q, want %q", names, want)
	}
	text, err := os.ReadFile(filepath.Join(dir, "ad", "x.aof.manifest"))
	if want := "file x.aof.2.base.aof seq 2 type b\nfile x.aof.2.incr.aof seq 2 type i\n"; err != nil || string(text) != want {
		t.Errorf("%q, want %q", text, want)
	}
}

func TestOldFileBecomesTheBase(t *testing.T) {
	dir := t.TempDir()
	setuptest.Write(t, filepath.Join(dir, "x.aof"), commands("SET a 1"))
	l, got, done, err := load(t, dir, false)
	if err != nil || got != "SET a 1" || !done.Adopted {
		t.Fatalf("%q %+v %v", got, done, err)
	}
	if err := errors.Join(l.Start(), l.Append(commands("SET b 2")), l.Close()); err != nil {
		t.Fatal(err)
	}
	if _, got, done, err = load(t, dir, false); err != nil || got != "SET a 1\nSET b 2" || done.Adopted {
		t.Fatalf("%q %+v %v", got, done, err)
	}
}

// Every truncated log is cut back to complete commands and transactions, or rejected.
func TestEveryTruncation(t *testing.T) {
	parts := []string{"SET a 1", "MULTI", "SET b 2", "DEL a", "EXEC", "SET c 3"}
	whole := commands(parts...)
	ends := map[int]string{ // what a log of that length holds
		0:                           "",
		len(commands(parts[:1]...)): "SET a 1",
		len(commands(parts[:5]...)): "SET a 1\nSET b 2\nDEL a",
		len(commands(parts...)):     "SET a 1\nSET b 2\nDEL a\nSET c 3",
	}
	for n := 0; n <= len(whole); n++ {
		dir := t.TempDir()
		setuptest.Write(t, filepath.Join(dir, "x.aof"), whole[:n])
		at := n
		for ends[at] == "" && at > 0 {
			at--
		}
		_, isEnd := ends[n]
		if _, _, _, err := load(t, dir, false); isEnd != (err == nil) {
			t.Fatalf("%d bytes: %v", n, err)
		}
		_, got, done, err := load(t, dir, true)
		if err != nil || got != ends[at] {
			t.Fatalf("%d bytes: %q %v, want %q", n, got, err, ends[at])
		}
		if fi, err := os.Stat(filepath.Join(dir, "ad", "x.aof")); err != nil || fi.Size() != int64(at) {
			t.Fatalf("%d bytes: cut to %v %v, want %d", n, fi.Size(), err, at)
		}
		if (done.Cut != nil) == isEnd {
			t.Fatalf("%d bytes: %+v", n, done)
		}
	}
}

func TestRefused(t *testing.T) {
	for _, tc := range []struct{ manifest, file, want string }{
		{"", "nonsense", "x.aof:0: malformed command"},
		{"", string(commands("SET a 1")) + "*1\r\n+x\r\n", "x.aof:27: malformed command"},
		{"", "*0\r\n", "x.aof:0: malformed command"},
		{"", "REDIS0099", "x.aof: another version"},
		{"file a seq 2 type i\nfile b seq 1 type i\n", "", "x.aof.manifest:2: Found a non-monotonic sequence number"},
		{"file a seq 1 type b\n\n", "", "x.aof.manifest:2: want file NAME seq N type"},
		{"file a seq 1 type b\nfile b seq 1 type i", "", "x.aof.manifest:2: the line has no newline"},
		{"file x seq 1\n", "", "x.aof.manifest:1: want file NAME seq N type"},
		{"file a/b seq 1 type b\n", "", "x.aof.manifest:1: a file name must not contain a directory"},
		{"# ok\nfile a seq 1 type b\nfile b seq 2 type b\n", "", "x.aof.manifest:3: Found duplicate base file information"},
		{"file a seq 1 type q\n", "", `x.aof.manifest:1: type "q": Unknown AOF file type`},
		{"file a seq x type b\n", "", `x.aof.manifest:1: "x" is not a sequence number`},
		{"file nowhere seq 1 type b\n", "", "nowhere: no such file"},
	} {
		dir := t.TempDir()
		if tc.manifest != "" {
			setuptest.Write(t, filepath.Join(dir, "ad", "x.aof.manifest"), tc.manifest)
		} else {
			setuptest.Write(t, filepath.Join(dir, "x.aof"), tc.file)
		}
		l, err := Open(dir, "ad", "x.aof")
		if err == nil {
			_, err = l.LoadInto(true, Into{Run: func([][]byte) error { return nil }, Snapshot: readSnapshot})
		}
		if err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%q %q: %v, want %q", tc.manifest, tc.file, err, tc.want)
		}
	}
}

// Offsets after an RDB preamble count from the beginning of the file.
func TestSnapshotBeforeCommands(t *testing.T) {
	dir := t.TempDir()
	whole := append([]byte("REDIS0013"), commands("SELECT 0", "SET a 1")...)
	setuptest.Write(t, filepath.Join(dir, "x.aof"), append(whole, "*3\r\n"...))
	_, got, done, err := load(t, dir, true)
	if err != nil || got != "SELECT 0\nSET a 1" || done.Cut == nil || done.Cut.Offset != int64(len(whole)) {
		t.Errorf("%q %+v %v", got, done.Cut, err)
	}
}

// Redis itself writes annotations, and fields of later versions in the manifest.
func TestWhatRedisWrites(t *testing.T) {
	dir := t.TempDir()
	manifest := "file x.aof.1.base.aof seq 1 type b\nfile x.aof.1.incr.aof seq 1 type h\nfile x.aof.2.incr.aof seq 2 type i startoffset 14\n"
	setuptest.Write(t, filepath.Join(dir, "ad", "x.aof.manifest"), manifest)
	setuptest.Write(t, filepath.Join(dir, "ad", "x.aof.1.base.aof"), "")
	setuptest.Write(t, filepath.Join(dir, "ad", "x.aof.2.incr.aof"), "#TS:1795457713\r\n"+string(commands("SELECT 0", "SET a 1")))
	if _, got, _, err := load(t, dir, false); err != nil || got != "SELECT 0\nSET a 1" {
		t.Fatalf("%q %v", got, err)
	}
	for keep, want := range map[bool]string{true: manifest, false: strings.Replace(manifest, "file x.aof.1.incr.aof seq 1 type h\n", "", 1)} {
		setuptest.Write(t, filepath.Join(dir, "ad", "x.aof.manifest"), manifest)
		l, _, _, err := load(t, dir, false)
		if err != nil {
			t.Fatal(err)
		}
		l.KeepHistory = keep
		if err := errors.Join(l.Start(), l.Close()); err != nil {
			t.Fatal(err)
		}
		if text, err := os.ReadFile(filepath.Join(dir, "ad", "x.aof.manifest")); err != nil || string(text) != want {
			t.Errorf("%q %v, want %q", text, err, want)
		}
	}
}

// An upgrade from a single-file AOF that was interrupted by a kill is finished at the next start.
func TestInterruptedUpgrade(t *testing.T) {
	dir := t.TempDir()
	setuptest.Write(t, filepath.Join(dir, "x.aof"), commands("SET a 1"))
	setuptest.Write(t, filepath.Join(dir, "ad", "x.aof.manifest"), "file x.aof seq 1 type b\n")
	if _, got, done, err := load(t, dir, false); err != nil || got != "SET a 1" || !done.Adopted {
		t.Errorf("%q %+v %v", got, done, err)
	}
}

// A corrupt tail is truncated if it is shorter than the limit, and rejected otherwise.
func TestCorruptTail(t *testing.T) {
	for _, tc := range []struct {
		allowed int64
		whole   bool
	}{{0, false}, {8, false}, {9, true}} {
		dir := t.TempDir()
		whole := commands("SET a 1", "SET b 2")
		setuptest.Write(t, filepath.Join(dir, "x.aof"), append(whole, "nonsense"...))
		l := open(t, dir)
		l.CorruptTail = tc.allowed
		n := 0
		done, err := l.LoadInto(false, Into{Run: func([][]byte) error { n++; return nil }, Snapshot: readSnapshot})
		if (err == nil) != tc.whole || n != 2 || tc.whole && (done.Cut == nil || done.Cut.Offset != int64(len(whole))) {
			t.Errorf("%d bytes allowed: %d commands, %+v %v", tc.allowed, n, done.Cut, err)
		}
	}
}

// Any file name survives a round trip through the manifest.
func TestNamesInManifest(t *testing.T) {
	for _, name := range []string{"a b", `a"b'\c`, "ä\x01\n"} {
		m := manifest{{name: name, seq: 1, kind: 'b'}}
		if got, err := parseManifest(m.String()); err != nil || len(got) != 1 || got[0].name != name {
			t.Errorf("%q: %+v %v", name, got, err)
		}
	}
}

// A rewrite that cannot begin or end, because the manifest cannot be written, loses nothing that is appended afterwards.
func TestManifestCannotBeWritten(t *testing.T) {
	for _, when := range []string{"begin", "end", "end anew"} {
		t.Run(when, func(t *testing.T) {
			dir := t.TempDir()
			l, _, _, err := load(t, dir, false)
			if err = errors.Join(err, l.Start(), l.Append(commands("SET a 1"))); err != nil {
				t.Fatal(err)
			}
			path := filepath.Join(dir, "ad", "x.aof.manifest")
			var saved []byte
			block := func() {
				saved, err = os.ReadFile(path)
				if err = errors.Join(err, os.Remove(path), os.Mkdir(path, 0o755)); err != nil {
					t.Fatal(err)
				}
			}
			snapshot := filepath.Join(dir, "ad", "temp")
			switch when {
			case "begin":
				block()
				err = l.BeginRewrite()
			default:
				if err := map[string]func() error{"end": l.BeginRewrite, "end anew": l.BeginAnew}[when](); err != nil {
					t.Fatal(err)
				}
				setuptest.Write(t, snapshot, "REDIS0013")
				block()
				err = l.FinishRewrite(snapshot)
			}
			if err == nil {
				t.Fatal("no error")
			}
			if l.Aside() != (when == "end anew") {
				t.Errorf("aside: %v", l.Aside())
			}
			if err := errors.Join(l.Append(commands("SET b 2")), l.Sync(), os.Remove(path)); err != nil {
				t.Fatal(err)
			}
			setuptest.Write(t, path, saved)
			want := "SET a 1\nSET b 2"
			if when == "end anew" {
				want = "SET a 1" // writes that the manifest does not list wait for the next snapshot
			}
			if _, got, _, err := load(t, dir, false); err != nil || got != want {
				t.Errorf("%q %v, want %q", got, err, want)
			}
		})
	}
}
