//go:build !linux

package counters

import (
	"context"
	"errors"
)

func (p *program) export(context.Context, string, []string) error { return errors.ErrUnsupported }
