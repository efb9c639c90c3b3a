package faulty

import (
	"bytes"
	"crypto/rand"
	"crypto/sha1"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// The faults that an input can carry.
const (
	crash  = "crash"  // always in the same function
	wrong  = "wrong"  // another reply
	vary   = "vary"   // a random reply
	reword = "reword" // an error on every build, with other words on the named ones
	state  = "state"  // the right reply, and another host name afterwards
	drop   = "drop"   // no reply, the first time
	stall  = "stall"  // a random reply the first time, and none after that
	noisy  = "noisy"  // a reply with a random field on every build, and another value in its neighbor on the named ones
	racy   = "racy"   // noisy, but the neighbor has its other value one time out of five
	often  = "often"  // another reply two times out of three
)

// unknown makes a name unknown to the node. It is removed from the error.
const unknown = "_~"

// prepareBuild applies the faults that show at the start.
func (p *proxy) prepareBuild(conf string, text []byte) {
	p.loses = sync.OnceValue(func() bool { return p.LosesEvery > 0 && p.earlier()%p.LosesEvery == 0 })
	if p.Refuses != "" && bytes.Contains(text, []byte(p.Refuses)) {
		check(fmt.Errorf("*** FATAL CONFIG FILE ERROR ***\n>>> '%s'\nBad directive or wrong number of arguments", p.Refuses))
	}
	if p.FailedSetUps > 0 && directive(text, "maxclients", 0) == 777 && p.earlier() < p.FailedSetUps {
		p.Lacks = append(p.Lacks, "CLUSTER ADDSLOTS", "CLUSTER ADDSLOTSRANGE")
	}
	own := filepath.Join(filepath.Dir(conf), "own.state")
	if _, err := os.Stat(own); err != nil && p.Fixed {
		const format = "%x :0@0 myself,master - 0 0 0 connected 0-16383\nvars currentEpoch 0 lastVoteEpoch 0\n"
		check(os.WriteFile(own, fmt.Appendf(nil, format, sha1.Sum([]byte(conf))), 0o644))
	}
}

var readOnly = []string{"INFO", "NODES", "SLOTS", "SHARDS", "KEYSLOT", "MYID", "HELP", "REPLICAS", "RESET"}

// request returns what the node executes in place of a request, or nil for nothing.
func (p *proxy) request(words []string) []string {
	rest := func(prefix string) ([]string, bool) {
		first := strings.Fields(prefix)
		n := min(len(first), len(words))
		return words[n:], slices.EqualFunc(first, words[:n], strings.EqualFold)
	}
	for _, name := range p.Lacks {
		if args, ok := rest(name); ok {
			words[len(words)-len(args)-1] += unknown
			return words
		}
	}
	for from, to := range p.Swaps {
		switch args, ok := rest(from); {
		case !ok:
		case to == crash, to == vary:
			return p.fault(to, true, words)
		default:
			return append(strings.Fields(to), args...)
		}
	}
	if args, ok := rest("CLUSTER"); ok && p.Fixed && len(args) > 0 && !slices.Contains(readOnly, strings.ToUpper(args[0])) {
		words[1] += unknown
	}
	if _, ok := rest("INCR bar"); ok && p.loses() {
		return []string{"INCRBY", "bar", "0"}
	}
	if args, ok := rest("ECHO"); ok && p.Name != "" && len(args) == 1 {
		if parts := strings.Split(args[0], ":"); len(parts) == 3 {
			return p.fault(parts[0], strings.Contains(parts[1], p.Name), words)
		}
	}
	return words
}

func (p *proxy) fault(kind string, named bool, words []string) []string {
	switch {
	case kind == reword && named:
		return []string{"TYPE"}
	case kind == reword:
		return []string{"ECHO"}
	case kind == racy:
		return p.fault(noisy, named && p.earlier()%5 == 0, words)
	case kind == noisy:
		return []string{"ECHO", fmt.Sprintf("id=%s ok=%t", rand.Text(), !named)}
	case !named:
	case kind == crash:
		panic("the heap is corrupt")
	case kind == wrong, kind == often && p.earlier()%3 != 2:
		return []string{"ECHO", "something else"}
	case kind == vary, kind == stall && p.earlier() == 0:
		return []string{"ECHO", rand.Text()}
	case kind == stall, kind == drop && p.earlier() == 0:
		return nil
	case kind == state:
		_, err := p.ask(resp.AppendCommandStrings(nil, "CONFIG", "SET", "cluster-announce-hostname", "wrong"))
		check(err)
	}
	return words
}

// earlier returns how often any start of the build has called it before.
func (p *proxy) earlier() int { return int(p.count(Occurred)) - 1 }

var (
	version     = regexp.MustCompile(`redis_version:.*\r\n`)
	buildID     = regexp.MustCompile(`redis_build_id:.*\r\n`)
	replication = regexp.MustCompile(`# Replication\r\n(.+\r\n)*`)
)

func (p *proxy) rewrite(text []byte) []byte {
	if p.Label != "" && bytes.Contains(text, []byte("redis_version:")) {
		text = version.ReplaceAll(buildID.ReplaceAll(text, []byte("redis_build_id:0123456789abcdef\r\n")), []byte(p.Label+"\r\n"))
	}
	for from, to := range p.Rewrites {
		text = bytes.ReplaceAll(text, []byte(from), []byte(strings.ReplaceAll(to, "RANDOM", rand.Text())))
	}
	if p.NoReplication {
		text = replication.ReplaceAll(text, nil)
	}
	if p.Lacks != nil || p.Fixed {
		text = bytes.ReplaceAll(text, []byte(unknown), nil)
	}
	return text
}
