// Package counts reads the numbers that a node keeps about itself, and finds those that two builds may count differently.
//
// It lists no fields: the words of a name say whether it is a count, a measurement or a label. Package runner says when to read, and package
// judge decides what is noise.
//
// Two numbers agree if they are equal, or have grown equally from those of an idle node. Timers and the polls of a wait move some counter
// in most cases, so a suspect is tried only at the end of the run: in the simplest case that shows it, and in the one with the widest gap.
// Every third rerun lags, so that what depends on speed varies on the reference too. Equal builds fail at most one trial in 48,620.
//
// Limit: a change is missed if it shows only in a case in which a step differs too. INFO's section Server and epochs are no counters, and only a
// master's 32 busiest slots are compared.
package counts

import (
	"context"
	"fmt"
	"iter"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Reading has the numbers of one node by name. A word key=value in a field is named "field.key". What is not listed is zero.
type Reading = map[string]int64

// Conn sends a command to one node.
type Conn interface {
	Do(args ...string) (resp.Value, error)
}

// These ask for the numbers that INFO and CLUSTER INFO do not have.
var (
	LogQueries = [][]string{{"SLOWLOG", "LEN"}, {"COMMANDLOG", "LEN", "large-request"}, {"COMMANDLOG", "LEN", "large-reply"}}
	SlotQuery  = []string{"CLUSTER", "SLOT-STATS", "ORDERBY", "network-bytes-in", "LIMIT", "32"}
)

// Read asks a node. It leaves out what the node refuses, and returns nil if that is INFO.
func Read(c Conn) (Reading, error) {
	info, err := c.Do("INFO", "everything")
	if err != nil || info.IsError() {
		return nil, err
	}
	r := Reading{}
	addFields(r, string(info.Str))
	cluster, err := c.Do("CLUSTER", "INFO")
	if err != nil {
		return nil, err
	}
	addFields(r, string(cluster.Str))
	for _, query := range LogQueries {
		length, err := c.Do(query...)
		if err != nil {
			return nil, err
		}
		if length.Kind != resp.Integer {
			break
		}
		r[strings.ToLower(query[0]+"."+query[len(query)-1])] = length.Int
	}
	if !strings.Contains(string(info.Str), "\nrole:master") { // a replica may have the bug slot-stats-of-a-sub-replica
		return r, nil
	}
	slots, err := c.Do(SlotQuery...)
	addSlots(r, slots)
	return r, err
}

// addFields adds the numbers of a reply in the form of INFO.
func addFields(r Reading, text string) {
	for name, value := range Fields(text) {
		if whole, fraction, cut := strings.Cut(value, "."); cut && kindOf(name) == measure {
			value = whole + fraction // in units of its last digit
		}
		if n, err := strconv.ParseInt(value, 10, 64); err == nil && kindOf(name) != label {
			r[name] = n
		}
	}
}

// Fields yields the names and values of such a reply. The section Server only says which process it is, so its values are empty.
func Fields(text string) iter.Seq2[string, string] {
	return func(yield func(name, value string) bool) {
		section, more := "", true
		add := func(name, value string) { more = more && yield(name, value) }
		for line := range strings.Lines(text) {
			name, values, isField := strings.Cut(strings.TrimSpace(line), ":")
			switch {
			case strings.HasPrefix(name, "#"):
				section = name
			case !isField:
			case section == "# Server":
				add(name, "")
			case !strings.Contains(values, "="):
				add(name, values)
			default:
				for word := range strings.SplitSeq(values, ",") {
					key, value, _ := strings.Cut(word, "=")
					add(name+"."+key, value)
				}
			}
		}
	}
}

// addSlots adds the statistics of the slots with traffic, apart from the one that the harness's own checks use.
func addSlots(r Reading, reply resp.Value) {
	for _, row := range reply.Elems {
		if len(row.Elems) != 2 || row.Elems[0].Int == int64(slot.Of([]byte(client.CheckKey))) {
			continue
		}
		for metrics := row.Elems[1].Elems; len(metrics) >= 2; metrics = metrics[2:] {
			if metrics[1].Int != 0 {
				r[fmt.Sprintf("slot%d.%s", row.Elems[0].Int, metrics[0].Str)] = metrics[1].Int
			}
		}
	}
}

// Idle reads a node that has done nothing. It returns nil for a server that does not answer every query, or that earlier cases may have used.
func Idle(ctx context.Context, d oracle.Driver) Reading {
	if !d.Capabilities().Has(oracle.CapFresh) {
		return nil
	}
	ctx = register.Probing(ctx, "the probe of counters", func(ctx context.Context, d oracle.Driver) { Idle(ctx, d) })
	n, err := feature.Start(ctx, d, oracle.NodeSpec{Name: "probe", Shared: true})
	if err != nil {
		return nil
	}
	defer func() { _ = n.Stop() }() // the driver's Close reports what is left
	c, err := client.Dial(ctx, n.Addr(), 5*time.Second)
	if err != nil {
		return nil
	}
	defer c.Close()
	r, err := Read(c)
	if err != nil {
		return nil
	}
	return r
}
