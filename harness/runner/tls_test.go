package runner

import (
	"context"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

// tlsRefuser is a driver whose servers exit with a log if they are started with a directive.
type tlsRefuser struct {
	*fakeDriver
	log string
}

func (d tlsRefuser) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	if len(spec.Directives) > 0 {
		return nil, exited(d.log)
	}
	return d.fakeDriver.Start(ctx, spec)
}

func TestTLSIsNotEnabledInABuildWithoutIt(t *testing.T) {
	c := parseCase(t, "node a\n----\nok\n\na CONFIG SET tls-cluster yes\n----\n-ERR no certificate\n")
	for log, want := range map[string]verdict.Verdict{"Failed finding TLS support.": verdict.Skip, "Failed to configure TLS.": verdict.Fail} {
		d := tlsRefuser{newFake(t, map[string]string{"CONFIG SET TLS-CLUSTER YES": "die"}), log}
		res := Run(t.Context(), c, Config{Target: d, Mode: "strict"})
		if res.Verdict != want || want == verdict.Skip && !strings.HasPrefix(res.Cause, "needs TLS") {
			t.Errorf("%s: %s (%s), want %s", log, res.Verdict, res.Cause, want)
		}
	}
}
