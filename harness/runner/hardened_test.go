//go:build slow

package runner

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/observe/ledger"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

// A hardened node's view of the cluster may differ if its ledger is complete and records an allowed defense.
func TestHardened(t *testing.T) {
	const (
		bump   = "node a\n----\nok\n\na CLUSTER BUMPEPOCH\n----\n+BUMPED 0\n\na GET foo\n----\n$-1\n"
		first  = `{"seq":1,"unsafe":["name"],"action":"A1","classes":["MetadataSanitization"]}` + "\n"
		second = `{"seq":2,"unsafe":["epoch-overflow"],"action":"A1","classes":["ResourceClamp"]}` + "\n"
		log    = "* hardened mode, decision 1: A1\n* hardened mode, decision 2: A1\n"
	)
	still := map[string]string{"CLUSTER BUMPEPOCH": "+STILL 7\r\n"}
	same := map[string]string{"CLUSTER BUMPEPOCH": "+BUMPED 0\r\n"}
	own := parseCase(t, bump).Header.Reason
	for _, tc := range []struct {
		name, mode, ledger string
		answers            map[string]string
		want               verdict.Verdict
		reason             string
	}{
		{"backed", verdict.Hardened, first + second, still, verdict.Known, own},
		{"the first record is missing", verdict.Hardened, second, still, verdict.Fail, contract.ReasonNotAllowlisted},
		{"the last record is missing", verdict.Hardened, first, still, verdict.Fail, contract.ReasonNotAllowlisted},
		{"no ledger", verdict.Hardened, "", still, verdict.Fail, contract.ReasonNotAllowlisted},
		{"torn", verdict.Hardened, first + second[:20], still, verdict.Fail, contract.ReasonNotAllowlisted},
		{"no allowed class", verdict.Hardened, strings.ReplaceAll(strings.ReplaceAll(first+second, "MetadataSanitization", "Whim"), "ResourceClamp", "Whim"), still, verdict.Fail, contract.ReasonNotAllowlisted},
		{"nothing differs", verdict.Hardened, first + second, same, verdict.Pass, ""},
		{"nothing differs, and a record is missing", verdict.Hardened, first, same, verdict.Fail, contract.ReasonNotAllowlisted},
		{"data", verdict.Hardened, first + second, map[string]string{"CLUSTER BUMPEPOCH": "+BUMPED 0\r\n", "GET FOO": "$1\r\nx\r\n"}, verdict.Fail, contract.ReasonNotAllowlisted},
		{"closed without a reply", verdict.Hardened, first + second, map[string]string{"CLUSTER BUMPEPOCH": "close"}, verdict.Fail, contract.ReasonNotAllowlisted},
		{"strict mode", verdict.Strict, first + second, still, verdict.Fail, own},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			d := faketest.New(tc.answers)
			if d.Log = log; tc.ledger != "" {
				d.Files = map[string]string{ledger.File: tc.ledger}
			}
			res := Run(t.Context(), parseCase(t, bump), Config{Target: d, Seed: 1, Mode: tc.mode, Causes: byWords()})
			if res.Verdict != tc.want || res.Reason != tc.reason {
				t.Errorf("%s (%s), %s; want %s, %s", res.Verdict, res.Reason, res.Cause, tc.want, tc.reason)
			}
			if tc.want == verdict.Known && !strings.Contains(res.Cause, "ResourceClamp for epoch-overflow (decision 2) of a") {
				t.Errorf("accepted for %q", res.Cause)
			}
		})
	}
}
