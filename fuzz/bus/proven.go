package bus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/runner/execute"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

var (
	hexID  = lazyre.New(`[0-9a-z]{40}`)
	number = lazyre.New(`\d+`)
	word   = lazyre.New(`\b[a-z]{1,20}\b`)
)

// shapes returns the features of a file without its numbers and IDs: the forms of addresses, each flag, and each line's combination of
// role, master, slots and uniqueness. A server parses the file field by field, so a file is known to load once each of its shapes has loaded.
func shapes(conf string) []string {
	lines := strings.Split(strings.TrimSpace(conf), "\n")
	ids := map[string]int{}
	for _, l := range lines {
		id, _, _ := strings.Cut(l, " ")
		ids[id]++
	}
	set := map[string]bool{}
	for _, l := range lines {
		c, ok := client.SplitNodeLine(l)
		if !ok || c.ID == "vars" {
			set["line "+plainShape(l)] = true
			continue
		}
		set["id "+plainShape(c.ID)] = true
		addr, aux, _ := strings.Cut(c.Address, ",")
		set["addr "+plainShape(addr)] = true
		for a := range strings.SplitSeq(aux, ",") {
			key := strings.IndexByte(a, '=') + 1
			set["aux "+a[:key]+plainShape(word.ReplaceAllString(a[key:], "x"))] = true
		}
		for _, flag := range c.Flags {
			set["flag "+flag] = true
		}
		master := c.ReplicaOf
		switch {
		case ids[master] > 0:
			master = "known"
		case master != "-":
			master = "unknown " + plainShape(master)
		}
		set[fmt.Sprintf("node myself=%t master=%t slave=%t of %s slots=%t duplicate=%t", c.Has("myself"),
			c.Has("master"), c.Has("slave"), master, len(c.Ranges) > 0, ids[c.ID] > 1)] = true
		for _, s := range c.Ranges {
			set["slots "+plainShape(s)] = true
		}
	}
	return slices.Sorted(maps.Keys(set))
}

func plainShape(s string) string {
	return number.ReplaceAllString(hexID.ReplaceAllString(s, "<id>"), "0")
}

var errNoRestart = errors.New("the server does not restart")

// restarts starts a server from the nodes.conf of either side, unless its shape has been proven.
func (ln *lane) restarts(ctx context.Context, op int) (*failure, error) {
	var failed [2]*failure
	var confs [2][]byte
	kinds := [2]cause.Kind{causekey.OracleCorrupt, cause.Invariant}
	for i, kind := range kinds {
		s := ln.sides[i]
		if !s.driver.Capabilities().Has(oracle.CapFiles|oracle.CapConf|oracle.CapFresh) || !ln.gaps.savesConf() {
			continue
		}
		conf, err := s.node.ReadFile("nodes.conf")
		if err != nil {
			return nil, fmt.Errorf("fuzz bus: %s: %w", s.name, err)
		}
		confs[i] = conf
		check := sync.OnceValue(func() error {
			d, err := s.startsFrom(ctx, conf, s.ID)
			if err == nil && !d.none() {
				failed[i], err = &failure{kind, d, op}, errNoRestart
			}
			return err
		})
		for _, shape := range shapes(string(conf)) {
			if err := ln.proven.Prove(ctx, s.name+shape, check); err != nil && failed[i] == nil {
				return nil, err
			}
		}
	}
	// Whether a file loads can depend on the order of its lines, which is random. The files have just been found equal otherwise, so the side that
	// has not failed gets the very same file.
	for i, f := range failed {
		other := 1 - i
		failedAlone := f != nil && failed[other] == nil
		if failedAlone && confs[other] != nil && len(ln.hidden) == 0 {
			d, err := ln.sides[other].startsFrom(ctx, confs[i], ln.sides[i].ID)
			if err == nil && d.failed.Signature() == f.failed.Signature() {
				failed[other] = &failure{kinds[other], d, op}
			}
		}
	}
	return ofBoth(failed), nil
}

// startsFrom starts another server from a node's nodes.conf. It returns a difference unless the server comes up as the node that wrote it.
func (s *side) startsFrom(ctx context.Context, conf []byte, writer bus.ID) (difference, error) {
	wrong := func(format string, args ...any) difference { return s.broke(" ", fmt.Sprintf(format, args...)) }
	spec := oracle.NodeSpec{Name: restarted, Directives: s.directives(), Files: map[string][]byte{"nodes.conf": conf}}
	again, err := execute.StartAgain(ctx, func() (oracle.Node, error) { return s.driver.Start(ctx, spec) },
		func(c *client.Conn) (string, error) { return c.Text("CLUSTER", "MYID") })
	switch {
	case err != nil, ctx.Err() != nil:
		return difference{}, cmp.Or(ctx.Err(), err)
	case again.Refused != nil:
		return wrong("does not start from its nodes.conf: %s\n%s", refusal(again.Refused), s.fold(string(conf))), nil //nolint:nilerr // it is the server's
	case again.Silent != nil:
		return wrong("does not answer once it has started from its nodes.conf: %v\n%s", again.Silent, s.fold(string(conf))), nil //nolint:nilerr // likewise
	case again.ID != string(writer[:]):
		return wrong("starts from its nodes.conf as another node"), nil
	}
	return difference{}, nil
}

// restarted is the name of nodes that are started from the nodes.conf of another.
const restarted = "again"

func (s *side) myID() (bus.ID, error) {
	r, err := s.pipeline([]string{"CLUSTER", "MYID"})
	if err != nil {
		return bus.ID{}, err
	}
	if len(r[0].Str) != bus.IDLen {
		return bus.ID{}, fmt.Errorf("%s: CLUSTER MYID: %s is no node id", s.name, resp.Text(r[0]))
	}
	return bus.ID(r[0].Str), nil
}

// refusal returns one line on why a server did not start.
func refusal(err error) string {
	for line := range strings.Lines(err.Error()) {
		isAssertion := strings.Contains(line, "ASSERTION FAILED") || strings.Contains(line, "==>")
		if isAssertion || strings.Contains(line, "corrupted") || strings.Contains(line, "Unrecoverable") {
			return strings.TrimSpace(line)
		}
	}
	first, _, _ := strings.Cut(err.Error(), "\n")
	return first
}
