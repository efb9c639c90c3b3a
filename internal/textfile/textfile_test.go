package textfile_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/internal/textfile"
)

func TestDecode(t *testing.T) {
	const text = "é 1\n\n  two\n"
	for name, tc := range map[string]struct {
		saved, want string
		form        textfile.Form
	}{
		"as it is":           {text, text, textfile.Form{LineEnd: "\n"}},
		"empty":              {"", "", textfile.Form{LineEnd: "\n"}},
		"one line":           {"x", "x", textfile.Form{LineEnd: "\n"}},
		"mark":               {"\ufeff" + text, text, textfile.Form{Mark: textfile.UTF8, LineEnd: "\n"}},
		"Windows":            {"\ufeffé 1\r\n\r\n  two\r\n", text, textfile.Form{Mark: textfile.UTF8, LineEnd: "\r\n"}},
		"old Mac":            {"é 1\r\r  two\r", text, textfile.Form{LineEnd: "\r"}},
		"UTF-16LE":           {"\xff\xfea\x00\r\x00\n\x00", "a\n", textfile.Form{Mark: textfile.UTF16LE, LineEnd: "\r\n"}},
		"UTF-16BE":           {"\xfe\xff\x00a\x00\n", "a\n", textfile.Form{Mark: textfile.UTF16BE, LineEnd: "\n"}},
		"UTF-16BE, a pair":   {"\xfe\xff\x00a\xd8\x3d\xde\x00", "a😀", textfile.Form{Mark: textfile.UTF16BE, LineEnd: "\n"}},
		"bytes of any code":  {"caf\xe9\n", "caf\xe9\n", textfile.Form{LineEnd: "\n"}},
		"a return in a line": {"a\rb\n", "a\rb\n", textfile.Form{LineEnd: "\n"}},
	} {
		got, form, err := textfile.Decode([]byte(tc.saved))
		if err != nil || string(got) != tc.want || form != tc.form {
			t.Errorf("%s: %q %+v %v, want %q %+v", name, got, form, err, tc.want, tc.form)
		}
		if back := form.Encode(got); string(back) != tc.saved {
			t.Errorf("%s: encoded %q, want %q", name, back, tc.saved)
		}
	}
}

// Two kinds of line end, as after edits on two systems, become one.
func TestDecodeMixed(t *testing.T) {
	got, form, err := textfile.Decode([]byte("a\r\nb\nc\r\n"))
	if err != nil || string(got) != "a\nb\nc\n" || form.LineEnd != "\r\n" {
		t.Errorf("%q %+v %v", got, form, err)
	}
}

func TestDecodeErrors(t *testing.T) {
	for _, saved := range []string{"\xff\xfea", "\xff\xfe\x00\xd8", "\xff\xfe\x00\xdc\x00\x00", "\xff\xfe\x00\xd8a\x00"} {
		if got, _, err := textfile.Decode([]byte(saved)); err == nil || got != nil {
			t.Errorf("%q is read as %q", saved, got)
		}
	}
}

func TestReadFile(t *testing.T) {
	name := filepath.Join(t.TempDir(), "list.txt")
	if _, err := textfile.ReadFile(name); err == nil || !strings.Contains(err.Error(), name) {
		t.Errorf("no file: %v", err)
	}
	for saved, want := range map[string]string{"\ufeffa\r\n": "a\n", "\xff\xfea": ""} {
		setuptest.Write(t, name, saved)
		got, err := textfile.ReadFile(name)
		if string(got) != want || (err == nil) != (want != "") || err != nil && !strings.HasPrefix(err.Error(), name+": ") {
			t.Errorf("%q: %q %v", saved, got, err)
		}
	}
}
