package load

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// window is the pipeline depth outside measurements.
const window = 1000

// settle is how long a server gets to update its memory statistics. Redis does that ten times a second.
const settle = 300 * time.Millisecond

// Prepare assigns all slots to a new node and waits until it serves them.
func Prepare(ctx context.Context, n oracle.Node) error {
	c, err := client.Dial(ctx, n.Addr(), timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	if _, err := c.Text("CLUSTER", "ADDSLOTSRANGE", "0", "16383"); err != nil {
		return err
	}
	for deadline := time.Now().Add(timeout); ; {
		info, err := c.Text("CLUSTER", "INFO")
		if err != nil || strings.Contains(info, "cluster_state:ok") {
			return err
		}
		if time.Now().After(deadline) {
			return errors.New("timed out waiting for cluster_state:ok")
		}
		if err := pause(ctx, 10*time.Millisecond); err != nil {
			return err
		}
	}
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Small is a small value, and the command that writes it.
type Small struct {
	Type    string // as TYPE names it
	command string
	args    []string // those after the key
	reply   string
}

// String is the value of the keys that GET reads.
var String = Small{"string", "SET", []string{Value}, "+OK\r\n"}

// Collections have five elements each.
var Collections = []Small{
	{"list", "RPUSH", strings.Fields("a b c d e"), ":5\r\n"},
	{"set", "SADD", strings.Fields("1 2 3 4 5"), ":5\r\n"},
	{"hash", "HSET", strings.Fields("a 1 b 2 c xyz d 4 e 5"), ":5\r\n"},
	{"zset", "ZADD", strings.Fields("1 a 2 b 3 c 4 d 5 e"), ":5\r\n"},
}

// Memory writes that many keys to an empty node and returns the growth of the process's resident memory per key. The keys are left in place.
func Memory(ctx context.Context, n oracle.Node, value Small, keys int) (perKey float64, err error) {
	c, err := client.Dial(ctx, n.Addr(), timeout)
	if err != nil {
		return 0, err
	}
	defer c.Close()
	before, err := resident(ctx, c)
	if err != nil {
		return 0, err
	}
	if err := fill(c, value, keys); err != nil {
		return 0, err
	}
	after, err := resident(ctx, c)
	return float64(after-before) / float64(keys), err
}

// Reset replaces all keys with those that GET reads, and loads the scripts of Commands.
func Reset(ctx context.Context, n oracle.Node) error {
	c, err := client.Dial(ctx, n.Addr(), timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	if _, err := c.Text("FLUSHALL", "SYNC"); err != nil {
		return err
	}
	for _, s := range []script{limiter, loop} {
		// A server without scripts can still be measured with the other commands. EVALSHA then fails with its own error.
		if _, err := c.Do("SCRIPT", "LOAD", s.text); err != nil {
			return err
		}
	}
	return fill(c, String, Keys)
}

// ErrFill reports a wrong reply to a command that writes a key.
var ErrFill = errors.New("cannot fill the server with keys")

func fill(c *client.Conn, value Small, keys int) error {
	var b []byte
	for i := 0; i < keys; i += window {
		b = b[:0]
		n := min(window, keys-i)
		for k := range n {
			b = resp.AppendCommandStrings(b, append([]string{value.command, fmt.Sprintf("key:%012d", i+k)}, value.args...)...)
		}
		if err := c.Write(b); err != nil {
			return err
		}
		c.Begin()
		got, err := c.Replies(n)
		if err != nil {
			return err
		}
		if len(got) != n*len(value.reply) {
			wrong, _, _ := strings.Cut(strings.ReplaceAll(string(got), value.reply, ""), "\r\n")
			return fmt.Errorf("%w: %s returned %.200q, want %s", ErrFill, value.command, wrong, strings.TrimSpace(value.reply))
		}
	}
	return nil
}

// resident returns the server's resident set size.
func resident(ctx context.Context, c *client.Conn) (int64, error) {
	if err := pause(ctx, settle); err != nil {
		return 0, err
	}
	n, err := gauge(c, "memory", "used_memory_rss")
	return int64(n), err
}

// cpuTime returns the user and system time of the server since it started.
func cpuTime(c *client.Conn) (time.Duration, error) {
	user, err := gauge(c, "cpu", "used_cpu_user")
	if err != nil {
		return 0, err
	}
	sys, err := gauge(c, "cpu", "used_cpu_sys")
	return time.Duration((user + sys) * float64(time.Second)), err
}

// gauge returns a numeric field of INFO.
func gauge(c *client.Conn, section, field string) (float64, error) {
	info, err := c.Text("INFO", section)
	if err != nil {
		return 0, err
	}
	_, after, _ := strings.Cut(info, "\n"+field+":")
	digits, _, _ := strings.Cut(after, "\r")
	n, err := strconv.ParseFloat(digits, 64)
	if err != nil {
		return 0, fmt.Errorf("INFO %s: %s: %w", section, field, err)
	}
	return n, nil
}
