//go:build slow

package swarmtest

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/app/setup/vocabulary"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/crash"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/oracle/process"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// fault replaces the commands with a name. It returns those that the node gets instead.
type fault struct {
	command string
	replace func(s *session, args []string) [][]string
}

func instead(command string, others ...[]string) fault {
	return fault{command, func(*session, []string) [][]string { return others }}
}

// besides is a fault that also has an effect.
func besides(command string, effect func(*session)) fault {
	return fault{command, func(s *session, args []string) [][]string {
		effect(s)
		return [][]string{args}
	}}
}

// proxied is a node whose clients reach it through a proxy.
type proxied struct {
	oracle.Node
	listener net.Listener
	report   atomic.Pointer[crash.Report]
}

func (n *proxied) Addr() netip.AddrPort      { return netip.MustParseAddrPort(n.listener.Addr().String()) }
func (n *proxied) NextReport() *crash.Report { return n.report.Swap(nil) }

func (n *proxied) Stop() error {
	n.listener.Close()
	return n.Node.Stop()
}

// session is one connection through the proxy.
type session struct {
	node   *proxied
	client net.Conn
	// previous is the name of the command before. If leaks is set, the node is not told that the client has left.
	previous     string
	leaks, stuck bool
}

// directly sends commands past the proxy. If that fails, the test misses its violation.
func (s *session) directly(commands ...[]string) (replies []resp.Value) {
	if conn, err := client.Dial(context.Background(), s.node.Node.Addr(), time.Minute); err == nil {
		defer conn.Close()
		replies, _ = conn.Pipeline(commands...)
	}
	return replies
}

func (s *session) serve(f fault) {
	upstream, err := client.Open(context.Background(), s.node.Node.Addr(), time.Minute)
	if err != nil {
		s.client.Close()
		return
	}
	go func() {
		_, _ = io.Copy(s.client, upstream)
		s.client.Close()
	}()
	for in := resp.NewCommandReader(s.client, resp.CommandLimits{}); ; {
		argv, err := in.ReadCommand()
		if err != nil {
			break
		}
		args := cmdgen.Strings(argv)
		commands := [][]string{args}
		if args[0] == f.command {
			commands = f.replace(s, args)
		}
		for _, c := range commands {
			if !s.stuck {
				_, _ = upstream.Write(resp.AppendCommandStrings(nil, c...)) // the copy above notices a failure
			}
		}
		s.previous = args[0]
	}
	if s.leaks {
		<-s.node.Done()
	}
	upstream.Close()
}

// serverWith returns the bundled node with a fault, which may be zero.
func serverWith(t *testing.T, f fault) *drive.Server {
	t.Helper()
	return behindProxy(t, vocabulary.ForSwarm(t.Context(), oracletest.Bundled(t))[0], f)
}

// behindProxy gives s a fault, which may be zero.
func behindProxy(t *testing.T, s *drive.Server, f fault) *drive.Server {
	t.Helper()
	if f.command == "" {
		return s
	}
	s.Driver = fuzztest.Wrapping(s.Driver, func(inner oracle.Node) oracle.Node {
		l, err := new(net.ListenConfig).Listen(context.Background(), "tcp", "127.0.0.1:0")
		if err != nil {
			t.Error(err)
			return inner
		}
		n := &proxied{Node: inner, listener: l}
		go func() {
			for c, err := l.Accept(); err == nil; c, err = l.Accept() {
				go (&session{node: n, client: c}).serve(f)
			}
		}()
		return n
	})
	return s
}

func parse(t *testing.T, text string) *trace.Trace {
	t.Helper()
	tr, err := trace.Parse(t.Name(), "swarm 1\n"+text)
	if err != nil {
		t.Fatal(err)
	}
	return tr
}

// unreplicated runs a write on the master alone.
func unreplicated(command string) fault {
	return fault{command, func(_ *session, args []string) [][]string {
		return [][]string{append([]string{"EVAL", "redis.set_repl(redis.REPL_NONE) return redis.pcall(unpack(ARGV))", "1", trace.HotTag}, args...)}
	}}
}

// redisPreloading returns Redis with a preloaded fault, compiled from a C file. The fault's library is loaded before the library for virtual time.
func redisPreloading(t *testing.T, source string) oracle.Driver {
	t.Helper()
	library := filepath.Join(t.TempDir(), "fault.so")
	if out, err := exec.CommandContext(t.Context(), "cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", library, source, "-ldl").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	script := fmt.Sprintf("#!/bin/sh\nexport LD_PRELOAD=\"%s:$LD_PRELOAD\"\nexec %s \"$@\"\n", library, shellquote.Join(oracletest.Binary(t).Argv...))
	faulty, err := process.Open(t.Context(), process.Options{Binary: process.Binary{Argv: []string{setuptest.WriteProgram(t, library+".sh", script)}}})
	if err != nil {
		t.Fatal(err)
	}
	return setuptest.CloseAtEnd(t, faulty)
}
