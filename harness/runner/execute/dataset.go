package execute

import (
	"context"
	"errors"
	"time"

	"github.com/slotdiff/slotdiff/harness/observe/dataset"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

func (c *call) dataset(ctx context.Context, op *verb.Dataset) (Output, error) {
	if !op.Notes && c.side.noted == nil {
		return Output{}, errors.New("dataset same: no step before it has noted any data")
	}
	end := c.side.deadline(ctx, 2*time.Second)
	for {
		data, err := c.node.readData(ctx)
		if err != nil {
			return ok, c.node.unanswered(ctx, "reading its data", err)
		} else if op.Notes {
			c.side.noted = data
			return ok, nil
		}
		d, unequal := dataset.Compare(c.side.noted, data, 0)
		if !unequal {
			return ok, nil
		} else if end.Passed() {
			return ok, c.node.broken("its data differs in %s: %s", d.Aspect, d.Text("noted", "now"))
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			return ok, ctx.Err()
		}
	}
}

func (n *node) readData(ctx context.Context) (dataset.Data, error) {
	conn, err := n.dialUntraced(ctx)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	if _, err := conn.Do("READONLY"); err != nil {
		return nil, err
	}
	return dataset.Read(time.Now(), conn.Pipeline, func(...string) bool { return true })
}
