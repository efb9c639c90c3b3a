package main

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/mediocregopher/radix/v4"
)

type radixCaller struct{ c *radix.Cluster }

var radixScript = radix.NewEvalScript(setScript)

func newRadix(addrs []string) (caller, error) {
	c, err := radix.ClusterConfig{}.New(context.Background(), addrs)
	return radixCaller{c}, err
}

func (r radixCaller) set(ctx context.Context, key, value string) error {
	return r.c.Do(ctx, radix.Cmd(nil, "SET", key, value))
}

func (r radixCaller) get(ctx context.Context, key string) (v string, err error) {
	err = r.c.Do(ctx, radix.Cmd(&v, "GET", key))
	return v, err
}

// pipeline sends one pipeline per key, because a radix pipeline must stay in one slot.
func (r radixCaller) pipeline(ctx context.Context, keys []string, value string) error {
	for _, k := range keys {
		p := radix.NewPipeline()
		p.Append(radix.Cmd(nil, "SET", k, value))
		p.Append(radix.Cmd(nil, "GET", k))
		if err := r.c.Do(ctx, p); err != nil {
			return err
		}
	}
	return nil
}

func (r radixCaller) transaction(ctx context.Context, keys []string, value string) error {
	return r.c.Do(ctx, radix.WithConn(keys[0], func(ctx context.Context, conn radix.Conn) error {
		if err := conn.Do(ctx, radix.Cmd(nil, "MULTI")); err != nil {
			return err
		}
		for _, k := range keys {
			if err := conn.Do(ctx, radix.Cmd(nil, "SET", k, value)); err != nil {
				_ = conn.Do(ctx, radix.Cmd(nil, "DISCARD")) // a connection that fails here is not used again
				return err
			}
		}
		return conn.Do(ctx, radix.Cmd(nil, "EXEC"))
	}))
}

func (r radixCaller) script(ctx context.Context, key, value string) (v string, err error) {
	err = r.c.Do(ctx, radixScript.Cmd(&v, []string{key}, value))
	return v, err
}

func (r radixCaller) publish(ctx context.Context, channel, message string) error {
	return r.c.Do(ctx, radix.Cmd(nil, "PUBLISH", channel, message))
}

func (r radixCaller) listen(ctx context.Context, channel string, received func(string), failed func(error)) {
	anyNode := func() (network, addr string, err error) {
		nodes := r.c.Topo()
		return "tcp", nodes[rand.IntN(len(nodes))].Addr, nil
	}
	for ; ctx.Err() == nil; <-time.After(20 * time.Millisecond) {
		sub, err := radix.PersistentPubSubConnConfig{}.New(ctx, anyNode)
		if err != nil {
			failed(err)
			continue
		}
		if err = sub.Subscribe(ctx, channel); err == nil {
			for err == nil {
				var m radix.PubSubMessage
				if m, err = sub.Next(ctx); err == nil {
					received(string(m.Message))
				}
			}
		}
		failed(err)
		sub.Close()
	}
}

func (r radixCaller) close() { r.c.Close() }
