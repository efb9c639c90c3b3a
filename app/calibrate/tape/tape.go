// Package tape records the inputs of a node's core, and replays them on a core with a fault. A case cannot catch a
// fault that changes none of its tapes' effects, and a replay takes a thousandth of the time of the case.
//
// The node links it only after app/calibrate/faults has patched its source.
package tape

import (
	"bytes"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/nodesconf"
)

// op is one call of a method of a core. Exactly one field says which.
type op struct {
	New     *start
	Draw    *uint64 // a random number
	Verdict *cluster.Response
	Recv    *cluster.Recv // a step, as is
	Event   string        // a step, as a trace has it
	Do      string        // a request that was answered at once, in the same form
	At      cluster.Time  // of a step
	Turn    bool          // all that is ready was performed
	Look    string        // what a client read: "nodes", "info" or "view"
	Route   *query
	Blocked *cluster.BlockedQuery
	// Remember is the argument of SetRemember.
	Remember *bool

	event   cluster.Event   // of Recv or Event
	request cluster.Request // of Do
}

// asks reports whether a client was given an answer.
func (o *op) asks() bool { return o.event == nil && !o.Turn && o.Remember == nil }

// start is the configuration of a core, without its callbacks.
type start struct {
	Now      cluster.Time
	Saved    *nodesconf.File
	Settings cluster.Settings
	Judged   bool
}

// query is a [cluster.Query] with the presence of its keys.
type query struct {
	cluster.Query
	There map[string]bool // nil if the query has no Present
}

// tape holds the inputs of one core.
type tape struct {
	first    *start
	ops      []op
	draws    []uint64
	verdicts []cluster.Response
	clean    []effects // of each op without a fault
}

// load reads a tape. Its last op is missing if the node was killed while it was written.
func load(name string) (*tape, error) {
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	t := new(tape)
	for dec := gob.NewDecoder(bytes.NewReader(text)); ; {
		var o op
		err := dec.Decode(&o)
		switch {
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
			return t, nil
		case err != nil:
			return nil, fmt.Errorf("%s: %w", name, err)
		case o.New != nil:
			t.first = o.New
		case o.Draw != nil:
			t.draws = append(t.draws, *o.Draw)
		case o.Verdict != nil:
			t.verdicts = append(t.verdicts, *o.Verdict)
		default:
			if err := o.parse(); err != nil {
				return nil, fmt.Errorf("%s: %w", name, err)
			}
			t.ops = append(t.ops, o)
		}
	}
}

// parse decodes the fields that are stored as text.
func (o *op) parse() error {
	if o.Recv != nil {
		o.event = *o.Recv
	}
	list, err := cluster.ParseTrace(o.Event+o.Do, 0)
	if err != nil || len(list) == 0 {
		return err
	}
	if o.Do != "" {
		o.request = list[0].Event.(cluster.Admin).Request
	} else {
		o.event = list[0].Event
	}
	return nil
}
