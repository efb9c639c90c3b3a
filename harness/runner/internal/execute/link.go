package execute

import (
	"context"
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/base/slowdown"
)

// dialAllowance is how long a step waits for a link that a node has yet to open.
const dialAllowance = 2 * time.Second

// link returns the expanded name of a link of the step's puppet, after waiting for that link. A node dials from its cron, and calls the
// link connected before the puppet has accepted it, so no reply proves that the puppet has it.
func (c *call) link(ctx context.Context, w scenario.Word) (string, error) {
	name, err := c.expand(w)
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, slowdown.Limit(ctx, dialAllowance))
	defer cancel()
	c.puppet.AwaitLink(ctx, name)
	return name, nil
}
