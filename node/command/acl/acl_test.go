package acl

import (
	"strings"
	"testing"
)

// Parsing a user's line recreates the same user.
func TestLines(t *testing.T) {
	text := `user default on nopass sanitize-payload ~* &* +@all
user a off sanitize-payload resetchannels -@all
user b on skip-sanitize-payload #` + digest("x") + ` ~k* %R~r %W~w resetchannels &c -@all +@read -get +config|get (~* resetchannels -@all +get) (%R~z &* +@all -set)
`
	users, wrong := ParseFile("users.acl", text, false)
	if wrong != "" {
		t.Fatal(wrong)
	}
	want := strings.Split("a b default", " ")
	for i, line := range Lines(users) {
		if nameOf(line) != want[i] || !strings.Contains(text, line+"\n") {
			t.Errorf("%s", line)
		}
	}
	if b := users["b"]; !b.Admits("x") || b.Admits("y") || b.Admits("") || users["a"].Admits("") || !users["default"].Admits("any") {
		t.Error("a password is taken for another")
	}
}

// The texts are those of redis 8.6.3.
func TestParseFileFaults(t *testing.T) {
	const end = "WARNING: ACL errors detected, no change to the previously active ACL rules was performed"
	for text, want := range map[string]string{
		"\n \r\nuser\n":           "f:3 should start with user keyword followed by the username. ",
		"usr a on":                "f:1 should start with user keyword followed by the username. ",
		"user a on\r\nuser a off": "WARNING: Duplicate user 'a' found on line 2. ",
		"user a +nosuch +@none":   "f:1: Error in applying operation '+nosuch': Unknown command or category name in ACL. f:1: Error in applying operation '+@none': Unknown command or category name in ACL. ",
		"user a #12 %~x":          "f:1: The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters. ",
		"user a (+get":            "f:1: Unmatched parenthesis in selector definition.",
	} {
		if _, got := ParseFile("f", text, false); got != want+end {
			t.Errorf("%q:\n got %s\nwant %s", text, got, want+end)
		}
	}
}

func TestLogGroups(t *testing.T) {
	var l Log
	add := func(object string, at int64) {
		l.Add(Entry{Reason: DeniedKey, Context: "toplevel", Object: object, User: "u", Created: at, Latest: at}, 2)
	}
	add("a", 0)
	add("b", 1000)
	add("a", 60_000)
	if len(l.Entries) != 2 || l.Entries[0].Object != "a" || l.Entries[0].Count != 2 || l.Entries[0].Created != 0 || l.Entries[0].Latest != 60_000 {
		t.Errorf("%+v", l.Entries[0])
	}
	add("a", 120_001)
	if len(l.Entries) != 2 || l.Entries[0].Count != 1 || l.Entries[0].ID != 2 || l.Entries[1].Count != 2 {
		t.Errorf("what is more than a minute apart: %+v, %+v", l.Entries[0], l.Entries[1])
	}
}
