package importer

import (
	"strings"
	"testing"
)

func TestQuotationIsNoCommand(t *testing.T) {
	for _, quotation := range []string{
		"> EXPIRE sets a timeout on a key and the key is deleted when it ends",
		"> > DEL removes the specified keys",
		"> GET hangs forever",
		"> MIGRATE doesn't keep the key's TTL",
		"> WATCH marks keys as watched.",
		"> This is what happens when two clients\n> watch keys",
	} {
		for _, transcript := range []string{"```\n127.0.0.1:7000> INCR k\n(integer) 1\n```", "> INCR k\n(integer) 1", "```\nINCR k\n```", "INCR k"} {
			got := imported(t, []byte("The manual says:\n\n"+quotation+"\n\n"+transcript))
			if !strings.Contains(got, "1 node, 1 command") || !strings.Contains(got, "\na INCR k") || !strings.Contains(got, "taken for a quotation") {
				t.Errorf("%q before %q:\n%s", quotation, transcript, got)
			}
		}
	}
	if got := imported(t, []byte("> EXPIRE key seconds\n\nh:1> INCR k")); !strings.Contains(got, "1 node, 1 command") {
		t.Errorf("a quoted synopsis was imported:\n%s", got)
	}
}

func TestBarePromptIsNoQuotation(t *testing.T) {
	for input, want := range map[string]string{
		"> SET k v\n> GET k":                         "2 commands",
		"> SET k \"this is the value\" EX 10":        "1 command",
		"> GET k   # this is the one that fails":     "1 command",
		"> RPUSH l this is the list\n(integer) 4":    "1 command",
		"> GET a b\n> (error) ERR wrong number":      "1 command",
		"```\n> RPUSH l this is the list\n```":       "1 command",
		"> This is what I ran:\n> GET k":             "1 command",
		"h:1> PING\nPONG\n> TYPE k\nnone\n> SET k v": "3 commands",
	} {
		if got := imported(t, []byte(input)); !strings.Contains(got, "1 node, "+want) || strings.Contains(got, "quotation") {
			t.Errorf("%q, want %s:\n%s", input, want, got)
		}
	}
}
