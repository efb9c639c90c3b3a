package drive

import (
	"bytes"
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/crash"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// node is one server of a cluster.
type node struct {
	oracle.Node
	// control replaces Node's Kill, Restart, Pause and Resume.
	control control
	cluster *cluster
	server  *Server
	role    trace.Role
	id      string
	paused  bool
	// mayExit is set once the node has been asked to shut down.
	mayExit bool
	// admin is the connection of the checks. It may be nil.
	admin *client.Conn
}

func (n *node) down() bool { return isClosed(n.Done()) }

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// violated returns a failure of this node's process.
func (n *node) violated(check record.Check, cause, format string, args ...any) *record.Violation {
	v := record.Violated(check, cause, format, args...)
	v.OfReference = n.server != n.cluster.server
	return v
}

// crashed returns how the node has ended, unless it runs, was killed, or has obeyed a SHUTDOWN.
func (n *node) crashed() *record.Violation {
	exit, ended := errors.AsType[*oracle.ExitError](n.Err())
	if !ended || (n.mayExit && isClean(exit)) {
		return nil
	}
	return n.exitViolation(exit)
}

// allowExit says whether the node may shut down.
func (n *node) allowExit(allowed bool) {
	n.mayExit = allowed
	n.AllowExit(allowed)
}

func isClean(exit *oracle.ExitError) bool { return !exit.Failed() && exit.Status == "exit status 0" }

func (n *node) exitViolation(exit *oracle.ExitError) *record.Violation {
	v := n.violated(record.Crash, failure.Exit(exit).Place(), "%s ends with %s\n%s", n.role, exit.Status, exit.Log)
	report := crash.Final(exit.Log)
	v.Located = report != nil && report.Located()
	return v
}

// startFailure blames the server only if it has exited. A start that takes too long may be the machine's fault.
func (n *node) startFailure(err error) error {
	switch exit, exited := errors.AsType[*oracle.ExitError](err); {
	case exited:
		return n.exitViolation(exit)
	case err != nil && n.Node != nil && n.cluster.ctx.Err() == nil:
		return record.Violated(record.Restarts, "a node does not start from its files", "%v", err)
	}
	return err
}

// wake resumes the node, and restarts it if it is down.
func (n *node) wake() error {
	if n.resume(); !n.down() {
		return nil
	}
	if v := n.crashed(); v != nil {
		return v
	}
	n.admin.Close()
	n.noteRestart()
	return n.startFailure(n.control.Restart(n.cluster.ctx))
}

func (n *node) resume() {
	if n.paused {
		_ = n.control.Resume() // it fails only if the node has ended, which the next request notices
		n.paused = false
	}
}

// dial opens the connection of the checks, as a user whom no trace restricts.
func (n *node) dial() (err error) {
	if n.admin, err = client.Dial(n.cluster.ctx, n.Addr(), n.cluster.patience); err != nil {
		return err
	}
	n.admin.Serial = n.server.Missing&client.NoPipelines != 0
	var login [][]string
	if !n.server.Lacks.Has(feature.ACL) && n.server.Has("acl|setuser") {
		login = [][]string{{"ACL", "SETUSER", "slotdiff", "on", "nopass", "~*", "&*", "+@all"}, {"AUTH", "slotdiff", "-"}}
	}
	_, err = n.send(slices.Concat(login, n.supported([]string{"CLIENT", "NO-EVICT", "ON"}, []string{"READONLY"})))
	return err
}

// supported leaves out the commands that the server does not list.
func (n *node) supported(commands ...[]string) [][]string {
	return slices.DeleteFunc(commands, func(c []string) bool { return n.server.Catalog.Named(c) == nil })
}

// send sends a pipeline on the admin connection. It returns a BUSY or LOADING reply as an error, and closes the connection whenever it returns one.
func (n *node) send(commands [][]string) ([]resp.Value, error) {
	n.admin.Timeout = slowdown.Limit(n.cluster.ctx, n.cluster.patience)
	replies, err := n.admin.Pipeline(commands...)
	for _, r := range replies {
		if r.IsError() && (bytes.HasPrefix(r.Str, []byte("BUSY ")) || bytes.HasPrefix(r.Str, []byte("LOADING"))) {
			err = &client.ReplyError{Text: string(r.Str)}
		}
	}
	if err != nil {
		n.admin.Close()
	}
	return replies, err
}

// ask returns a reply for each command. It wakes the node, and repeats all the commands if the node is busy or drops the connection.
func (n *node) ask(commands ...[]string) (replies []resp.Value, err error) {
	if len(commands) == 0 {
		return nil, nil
	}
	var last error
	done, err := n.cluster.poll(n.cluster.patience, func() (bool, error) {
		if err := n.wake(); err != nil {
			return false, err
		}
		if last = nil; n.admin.Closed() {
			last = n.dial()
		}
		if last == nil {
			replies, last = n.send(commands)
		}
		if _, malformed := errors.AsType[*resp.FormatError](last); malformed {
			return false, record.Violated(record.Replies, malformedReply, "%s, to %q: %v", n.role, commands[0], last)
		} else if errors.Is(last, client.ErrTooLarge) {
			return false, errTooLarge
		}
		return last == nil || client.IsTimeout(last), nil
	})
	if err != nil || done && last == nil {
		return replies, err
	}
	return nil, n.violated(record.Hang, record.NoAnswer, "%s, to %q: %v", n.role, commands[0], last).AsTimeout()
}

// errTooLarge says that a node has more data than the checks can read.
var errTooLarge = errors.New("a value is too large to compare")

// do is ask for one command.
func (n *node) do(command ...string) (resp.Value, error) {
	replies, err := n.ask(command)
	if err != nil {
		return resp.Value{}, err
	}
	return replies[0], nil
}

// info returns the fields of some sections of INFO. It is empty if the server has none.
func (n *node) info(sections ...string) (state.Info, error) {
	var commands [][]string
	for _, s := range sections {
		commands = append(commands, []string{"INFO", s})
	}
	replies, err := n.ask(n.supported(commands...)...)
	return state.ParseInfo(replies...), err
}

// files returns the files in the node's directory that match a pattern. There are none if the directory is not on this machine.
func (n *node) files(pattern string) (paths []string) {
	if housed, ok := n.Node.(oracle.Housed); ok && housed.Dir() != "" {
		paths, _ = filepath.Glob(filepath.Join(housed.Dir(), pattern)) // the patterns are constants
	}
	return paths
}

// truncate cuts bytes off the part of the append-only file that was written last.
func (n *node) truncate(bytes int) error {
	parts := n.files("*/*.incr.aof")
	if parts = slices.DeleteFunc(parts, func(p string) bool { return strings.HasPrefix(filepath.Base(p), "temp") }); len(parts) == 0 {
		return nil
	}
	last := slices.MaxFunc(parts, func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) })
	info, err := os.Stat(last)
	if err != nil {
		return err
	}
	return os.Truncate(last, max(0, info.Size()-int64(bytes)))
}

// awaitChildren waits until the node saves nothing in the background. done is false if the wait times out.
func (n *node) awaitChildren(within time.Duration) (info state.Info, done bool, err error) {
	done, err = n.cluster.poll(within, func() (_ bool, err error) {
		info, err = n.info("persistence")
		return info["rdb_bgsave_in_progress"] != "1" && info["aof_rewrite_in_progress"] != "1" && info["aof_rewrite_scheduled"] != "1", err
	})
	return info, done, err
}
