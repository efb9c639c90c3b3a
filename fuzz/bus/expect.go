package bus

import (
	"errors"
	"fmt"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/harness/peer/client"
)

// modelTimeout is how long both sides may miss a prediction in the same way before the model counts as wrong.
const modelTimeout = time.Second

// awaitExpected waits on both sides for what a step predicts, and returns what is missing on each. If both fail in the same way it gives up
// early: they agree, but the model no longer knows what to wait for.
func (ln *lane) awaitExpected(st *busgen.Step) (errs [2]error) {
	await := func(i int, within time.Duration) {
		if st.Received > 0 {
			errs[i] = ln.sides[i].awaitReceived(st.Received, within)
		} else {
			errs[i] = ln.sides[i].await(st.Link, st.Await, st.AwaitClose, within)
		}
	}
	for i, s := range ln.sides {
		await(i, min(modelTimeout, s.within))
	}
	if compareWaits(st.Link, errs).none() {
		return errs
	}
	for i, s := range ln.sides {
		if errs[i] != nil && s.within > modelTimeout {
			// A node that answers PING at once is not just slow, so it is unlikely to send more.
			if client.Ping(s.background(), s.node.Addr(), tick) == nil {
				await(i, modelTimeout)
			} else {
				await(i, s.within-modelTimeout)
			}
		}
	}
	return errs
}

// stillWaiting reports whether an answer is missing that more time could bring. It cannot if the target has exited or closed the link.
func (ln *lane) stillWaiting(errs [2]error) bool {
	return errs != [2]error{} && !errors.Is(errs[1], errClosed) && client.Ended(ln.sides[1].node) == nil
}

// errClosed means that a node has closed a link on which more answers were expected.
var errClosed = errors.New("closed")

// compareWaits returns how the waits of the two sides differ. If both failed in the same way, the model is wrong and there is no
// difference. A node that closes a link drops the answers that it has not written yet, so their number is not compared.
func compareWaits(l busgen.Link, errs [2]error) difference {
	if errorText(errs[0]) == errorText(errs[1]) || errors.Is(errs[0], errClosed) && errors.Is(errs[1], errClosed) {
		return difference{}
	}
	return difference{
		about: l.String() + ": waited", text: fmt.Sprintf("%s: oracle %s, target %s", l, errorText(errs[0]), errorText(errs[1])),
	}
}

func errorText(err error) string {
	if err == nil {
		return "as expected"
	}
	return err.Error()
}

// errBothSilent means that neither node has answered a query in time. That is not a difference, although their errors name different ports.
var errBothSilent = errors.New("neither node answers")

// abandon returns the hang behind errBothSilent, if there is one. It stops both nodes, whose connections are out of step.
func (ln *lane) abandon(op int) *failure {
	f := ln.health(op, errBothSilent.Error())
	for _, s := range ln.sides {
		s.stop()
	}
	return f
}
