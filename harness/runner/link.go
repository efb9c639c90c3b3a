package runner

import (
	"context"
	"time"
)

// dialAllowance is how long a step waits for a link that a node has yet to open.
const dialAllowance = 2 * time.Second

// link returns the step's puppet and the expanded name of one of its links, after waiting for that link. A node dials from its cron, and calls the link connected before the
// puppet has accepted it, so no reply proves that the puppet has it.
func (c *call) link(ctx context.Context, w word) (*actor, string, error) {
	name, err := c.expand(w)
	if err != nil {
		return nil, "", err
	}
	p, err := c.puppet()
	if err != nil {
		return nil, "", err
	}
	ctx, cancel := context.WithTimeout(ctx, dialAllowance)
	defer cancel()
	p.AwaitLink(ctx, name)
	return p, name, nil
}
