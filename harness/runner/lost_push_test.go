//go:build slow

package runner_test

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// filtered is a node behind a proxy.
type filtered struct {
	oracle.Node
	listener net.Listener
}

func (n *filtered) Addr() netip.AddrPort { return netip.MustParseAddrPort(n.listener.Addr().String()) }

// serve passes on everything but the replies that begin with lost.
func (n *filtered) serve(c net.Conn, lost string) {
	defer c.Close()
	upstream, err := client.Open(context.Background(), n.Node.Addr(), time.Minute)
	if err != nil {
		return
	}
	go func() {
		_, _ = io.Copy(upstream, c) // the case notices a failure
		upstream.Close()
	}()
	replies := bufio.NewScanner(upstream)
	replies.Split(func(data []byte, _ bool) (int, []byte, error) {
		if size, err := (&resp.Scanner{Limits: resp.NoLimits()}).Scan(data); err == nil {
			return size, data[:size], nil
		}
		return 0, nil, nil
	})
	for replies.Scan() {
		if !bytes.HasPrefix(replies.Bytes(), []byte(lost)) {
			_, _ = c.Write(replies.Bytes())
		}
	}
}

// The steps of this case allow a minute, which is more than its deadline. A lost push must be a difference before that.
func TestLostPushIsADifference(t *testing.T) {
	t.Parallel()
	cases, _, err := catalog.Select([]string{"client/tracking"}, scenario.MixesListed)
	if err != nil {
		t.Fatal(err)
	}
	for want, lost := range map[verdict.Verdict]string{verdict.Fail: ">2\r\n$10\r\ninvalidate\r\n", verdict.Pass: "no reply begins so"} {
		t.Run(string(want), func(t *testing.T) {
			t.Parallel()
			target := fuzztest.Wrapping(oracletest.Bundled(t), func(inner oracle.Node) oracle.Node {
				l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
				if err != nil {
					t.Error(err)
					return inner
				}
				t.Cleanup(func() { l.Close() })
				n := &filtered{inner, l}
				go func() {
					for c, err := l.Accept(); err == nil; c, err = l.Accept() {
						go n.serve(c, lost)
					}
				}()
				return n
			})
			ctx := t.Context()
			res := runner.Run(ctx, cases[0], runner.Config{Target: target, Mode: verdict.Strict, SkipEnd: true})
			last := res.Steps[len(res.Steps)-1].Target
			if res.Verdict != want || last.Fault != nil || want == verdict.Fail && !slices.Equal(last.Lines, []string{"nothing"}) {
				t.Errorf("%s: %s", res.Verdict, res.Cause)
			}
		})
	}
}
