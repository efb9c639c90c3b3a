package client

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// ReadRaw returns the next message that is not RESP. size returns the length of the message at the start of its argument, or zero if the
// message is incomplete. The error is a timeout, [ErrClosed] or [ErrTooLarge]. A timeout consumes nothing.
func (c *Conn) ReadRaw(ctx context.Context, d time.Duration, size func([]byte) int) ([]byte, error) {
	if err := c.await(ctx, d, func(b []byte) bool { return size(b) > 0 }); err != nil {
		return nil, err
	}
	return slices.Clone(c.consume(c.start + size(c.buf[c.start:]))), nil
}

// ReadRequest is [Conn.ReadContext] for what a replica sends to its master. It skips empty lines, which are keepalives, and returns the
// inline command SYNC as an array.
func (c *Conn) ReadRequest(ctx context.Context, d time.Duration) (resp.Value, error) {
	const sync = "SYNC\r\n"
	var next []byte
	err := c.await(ctx, d, func(b []byte) bool {
		next = bytes.TrimLeft(b, "\n")
		return len(next) >= len(sync) || !bytes.HasPrefix([]byte(sync), next)
	})
	if err != nil {
		return resp.Value{}, err
	}
	c.consume(len(c.buf) - len(next))
	if !bytes.HasPrefix(next, []byte(sync)) {
		return c.ReadContext(ctx, d)
	}
	c.consume(c.start + len(sync))
	return resp.Value{Kind: resp.Array, Elems: []resp.Value{{Kind: resp.Bulk, Str: []byte("SYNC")}}}, nil
}

// await reads for at most d, until the bytes that have not been consumed are enough.
func (c *Conn) await(ctx context.Context, d time.Duration, enough func([]byte) bool) error {
	if enough(c.buf[c.start:]) {
		return nil
	}
	if err := c.nc.SetReadDeadline(time.Now().Add(d)); err != nil {
		return c.translate(err)
	}
	defer context.AfterFunc(ctx, func() { _ = c.nc.SetReadDeadline(time.Now()) })() // it fails only if the read has failed
	for c.Begin(); !enough(c.buf); {
		if len(c.buf) >= MaxReply {
			return c.Refuse(fmt.Sprintf("%d MiB", MaxReply>>20))
		}
		if err := c.fill(); err != nil {
			return err
		}
	}
	return nil
}
