package importer

import (
	"strings"
	"testing"
)

func TestNoArgumentChangesWithoutANote(t *testing.T) {
	const named, plain = "line 1: the id or the address of a node became its name", "line 1: typographic quotes, dashes and spaces, or HTML entities"
	for report, want := range map[string]string{
		"h:1> CONFIG SET cluster-announce-ip 192.0.2.1":   "line 1: argument 3 of CONFIG SET became $a.ip",
		"h:1> CONFIG SET cluster-announce-port 7000":      "line 1: argument 3 of CONFIG SET became $a.freeport",
		"h:1> CONFIG SET cluster-announce-bus-port 17000": "line 1: argument 3 of CONFIG SET became $a.cport",
		"h:1> CLUSTER MEET db.example 99999":              "line 1: argument 2 of CLUSTER MEET became localhost",
		"h:1> CLUSTER MEET 192.0.2.1 7000":                named,
		"h:1> CLIENT SETNAME h:1":                         named,
		"h:1> nonesuch":                                   "line 1: the name of the command was changed to upper case",
		"h:1> SET k “v”":                                  plain,
		"h:1&gt; SET k a&amp;b":                           plain,
		`$ redis-cli SET k "a – b"`:                       plain,
		"h:1> SET k \"a\n  b\"":                           "line 1: an argument spans several lines",
		"$ redis-cli SET k 'a\n  b'":                      "line 1: an argument spans several lines",

		"h:1&gt; SET k h:1\r\n":            "",
		"h:1> SET k \"“v” &amp;\"":         "",
		"$ redis-cli SET \\\n  k 'a b'":    "",
		"h:1> CONFIG SET maxmemory 100000": "",
	} {
		if _, _, notes := importedOn(t, "", report); !strings.Contains(notes, want) || want == "" && notes != "" {
			t.Errorf("%q has the notes %q, want %q", report, notes, want)
		}
	}
}
