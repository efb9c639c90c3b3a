package main

import (
	"bytes"
	"strings"
	"testing"
)

const printed = "Testing unit/cluster/links\n" +
	"\x1b[0;32;49m[ok]\x1b[0m: Each node has two links with each peer (38 ms)\n" +
	"[ok]: Twice (1 ms)\n[ok]: Twice (2 ms)\n" +
	"[err]: Link memory increases in tests/unit/cluster/links.tcl\nExpected 1 to be 2 (context: ...)\n" +
	"[ignore]: Needs TLS: Tags: tls\n"

func TestParse(t *testing.T) {
	r := parse(strings.NewReader(printed))
	if r.passed() != 3 || len(r.tests) != 4 || r.broken != "" {
		t.Fatalf("%s: %+v", r, r.tests)
	}
	if got := r.find("Twice #2"); got == nil || !got.ok {
		t.Error("the second of two tests of one name is lost")
	}
	if got := r.find("Link memory increases"); got == nil || got.ok || got.reason != "Expected 1 to be 2 (context: ...)" {
		t.Errorf("%+v", got)
	}
	r = parse(strings.NewReader("[ok]: a (1 ms)\n[exception]: Executing test client: no reply.\n"))
	if r.find("b") != nil || r.broken != "Executing test client: no reply." {
		t.Errorf("%+v", r)
	}
}

// Only the tests that would block the others are skipped.
func TestSkipped(t *testing.T) {
	defer func(old string) { knownText = old }(knownText)
	knownText = "u | b | not run: it waits\nu | a | not run: it stops\nu | c | needs modules\nuv | d | not run: another unit\n"
	if got := strings.Join(skipped("u"), ","); got != "a,b" {
		t.Errorf("%q", got)
	}
}

// A test that only Redis passes is a failure unless its reason is known, and a reason for one that passes is stale.
func TestReport(t *testing.T) {
	defer func(old string) { knownText = old }(knownText)
	redis, node := result{tests: []test{{name: "a", ok: true}, {name: "b"}}}, result{tests: []test{{name: "a", reason: "no"}}}
	for _, tc := range []struct {
		name, known string
		node        result
		ok          bool
		says        string
	}{
		{"unknown", "", node, false, "u | a\n  no"},
		{"known", "u | a | needs modules", node, true, "known: needs modules"},
		{"ended early", "", result{broken: "no reply"}, false, "u: 1 tests not reached: no reply"},
		{"stale", "u | a | needs modules", redis, false, "passes: delete its line"},
		{"equal", "", redis, true, "passed"},
	} {
		knownText = tc.known
		var out bytes.Buffer
		ok, err := report(&out, []string{"u"}, []*server{{name: "redis", results: []result{redis}}, {name: "slotnode", results: []result{tc.node}}})
		if err != nil || ok != tc.ok || !strings.Contains(out.String(), tc.says) {
			t.Errorf("%s: %v, %v\n%s", tc.name, ok, err, out.String())
		}
	}
	if _, err := known("u | a"); err == nil || !strings.Contains(err.Error(), "known.txt:1") {
		t.Errorf("a line without a reason: %v", err)
	}
}
