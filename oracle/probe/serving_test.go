package probe_test

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/oracle/probe"
)

func TestAskServing(t *testing.T) {
	for _, c := range []struct{ ping, want string }{
		{"+PONG\r\n", ""},
		{"-NOAUTH Authentication required.\r\n", ""}, // INFO says whether that matters
		{"-LOADING Redis is loading the dataset in memory\r\n", "LOADING"},
	} {
		d := faketest.New(map[string]string{"PING": c.ping, "INFO SERVER": "$19\r\nredis_version:8.6.3\r\n"})
		n := oracletest.Start(t, d, oracle.NodeSpec{})
		info, err := probe.AskServing(t.Context(), n.Addr())
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("PING %q: %+v, %v; want the error %q", c.ping, info, err, c.want)
		}
	}
}
