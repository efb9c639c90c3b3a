package execute

import (
	"context"
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// dialAllowance is how long a step waits for a link that a node has yet to open.
const dialAllowance = 2 * time.Second

// link returns the expanded name of a link of the step's puppet, after waiting for that link to exist. A node dials from its cron, and reports the
// link as connected before the puppet has accepted it. So no reply of the node proves that the puppet has the link.
func (c *call) link(ctx context.Context, w scenario.Word) (string, error) {
	name, err := c.expand(w)
	if err != nil {
		return "", err
	}
	ctx, cancel := c.side.deadline(ctx, dialAllowance).Context(ctx)
	defer cancel()
	c.puppet.AwaitLink(ctx, name)
	return name, nil
}
