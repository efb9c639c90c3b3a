package config

import (
	_ "embed"
	"strings"
	"testing"
)

var (
	//go:embed testdata/before.conf
	before string
	//go:embed testdata/after.conf
	after string // as redis 8.6.3 rewrites it after the CONFIG SET of the test
)

// CONFIG REWRITE produces the same file as Redis, except for the order of the added lines.
func TestRewrite(t *testing.T) {
	c := New()
	if err := c.Load(before, nil); err != nil {
		t.Fatal(err)
	}
	c.Force("dir", "/data")
	c.Force("databases", "1")
	set := []string{"hz", "20", "masterauth", "a b", "proto-max-bulk-len", "1mb", "timeout", "7"}
	if wrong := c.Set(set, true, func([]string) (string, string) { return "", "" }); wrong != "" {
		t.Fatal(wrong)
	}
	c.WriteUsers([]string{"user default on nopass sanitize-payload ~* &* +@all"})
	got := c.Rewrite(before)
	old, added, _ := strings.Cut(got, signature+"\n")
	wantOld, wantAdded, _ := strings.Cut(after, signature+"\n")
	if old != wantOld {
		t.Errorf("the old lines are\n%s\nwant\n%s", old, wantOld)
	}
	for line := range strings.Lines(wantAdded) {
		if !strings.Contains(added, line) {
			t.Errorf("no %q in\n%s", line, added)
		}
	}
	if strings.Count(added, "\n") != strings.Count(wantAdded, "\n") {
		t.Errorf("added:\n%s\nwant\n%s", added, wantAdded)
	}
	again := New()
	if err := again.Load(got, nil); err != nil {
		t.Fatal(err)
	}
	if twice := c.Rewrite(got); twice != got {
		t.Errorf("written again it is\n%s", twice)
	}
	for _, e := range c.Get("*") {
		if v := again.Text(e.Name); v != e.Value {
			t.Errorf("%s is %q when it is read again, want %q", e.Name, v, e.Value)
		}
	}
}

// CRLF, a byte order mark and tabs do not change how a file is read.
func TestLineEnds(t *testing.T) {
	clean := "port 7000\nsave 900 1\nsave 300 10\ncluster-enabled yes\n"
	for name, text := range map[string]string{
		"CRLF": strings.ReplaceAll(clean, "\n", "\r\n"),
		"BOM":  "\ufeff" + clean,
		"tabs": "\t" + strings.ReplaceAll(clean, " ", "\t \t"),
	} {
		c := New()
		if err := c.Load(text, nil); err != nil || c.Text("port") != "7000" || c.Text("save") != "900 1 300 10" || !c.Bool("cluster-enabled") {
			t.Errorf("%s: port %s, save %s, %v", name, c.Text("port"), c.Text("save"), err)
		}
		if got := c.Rewrite(text); !strings.HasPrefix(got, clean) {
			t.Errorf("%s: rewritten as\n%s", name, got)
		}
	}
}

func TestRename(t *testing.T) {
	for text, want := range map[string]string{
		"rename-command nosuch x":                                    "No such command in rename-command",
		"rename-command GET SET":                                     "Target command name already exists",
		"rename-command GET ''\nrename-command GET x":                "No such command in rename-command",
		"rename-command GET x\nrename-command SET get":               "",
		"rename-command GET x\nrename-command x Y\nrename-command Y": "Bad directive or wrong number of arguments: 'rename-command' is not known",
	} {
		if err := New().Load(text, nil); err == nil && want != "" || err != nil && !strings.HasSuffix(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
	c := New()
	if err := c.Load("rename-command GET x\nrename-command SET get\nrename-command DEBUG ''", nil); err != nil {
		t.Fatal(err)
	}
	if r := c.Renames(); r.To["x"] != "get" || r.To["get"] != "set" || !r.Gone["debug"] || !r.Gone["set"] {
		t.Errorf("%+v", r)
	}
}

// A rewritten file is valid for Redis and keeps the user's lines, either unchanged or as Redis 8.6.3 rewrites them.
func TestRewriteKeepsLines(t *testing.T) {
	old := "include no*.conf\nrename-command DEBUG 'my debug'\nslaveof no one\nclient-output-buffer-limit pubsub 32mb 8mb 60\nrequirepass \"\"\nmasteruser 'it\\'s'\n"
	c := New()
	if err := c.Load(old, func(string) (string, error) { return "hz 50", nil }); err != nil {
		t.Fatal(err)
	}
	want := "include no*.conf\nrename-command DEBUG 'my debug'\nreplicaof no one\nclient-output-buffer-limit normal 0 0 0\nrequirepass \"\"\nmasteruser \"it's\"\n\n" +
		signature + "\ndir \".\"\nhz 50\nlatency-tracking-info-percentiles 50 99 99.9\nsave 3600 1\nsave 300 100\nsave 60 10000\n"
	if got := c.Rewrite(old); got != want {
		t.Errorf("%s\nwant\n%s", got, want)
	}
}
