package main

import (
	"context"
	"time"

	"github.com/redis/rueidis"
)

type rueidisCaller struct{ c rueidis.Client }

var rueidisScript = rueidis.NewLuaScript(setScript)

func newRueidis(addrs []string) (caller, error) {
	c, err := rueidis.NewClient(rueidis.ClientOption{InitAddress: addrs})
	return rueidisCaller{c}, err
}

func (r rueidisCaller) set(ctx context.Context, key, value string) error {
	return r.c.Do(ctx, r.c.B().Set().Key(key).Value(value).Build()).Error()
}

func (r rueidisCaller) get(ctx context.Context, key string) (string, error) {
	v, err := r.c.Do(ctx, r.c.B().Get().Key(key).Build()).ToString()
	if rueidis.IsRedisNil(err) {
		return "", nil
	}
	return v, err
}

func (r rueidisCaller) pipeline(ctx context.Context, keys []string, value string) error {
	var cmds rueidis.Commands
	for _, k := range keys {
		cmds = append(cmds, r.c.B().Set().Key(k).Value(value).Build())
	}
	return first(r.c.DoMulti(ctx, cmds...))
}

func first(results []rueidis.RedisResult) error {
	for _, r := range results {
		if err := r.Error(); err != nil {
			return err
		}
	}
	return nil
}

// transaction watches its keys, which is how the client finds the node.
func (r rueidisCaller) transaction(ctx context.Context, keys []string, value string) error {
	return r.c.Dedicated(func(c rueidis.DedicatedClient) error {
		if err := c.Do(ctx, c.B().Watch().Key(keys...).Build()).Error(); err != nil {
			return err
		}
		cmds := rueidis.Commands{c.B().Multi().Build()}
		for _, k := range keys {
			cmds = append(cmds, c.B().Set().Key(k).Value(value).Build())
		}
		return first(c.DoMulti(ctx, append(cmds, c.B().Exec().Build())...))
	})
}

func (r rueidisCaller) script(ctx context.Context, key, value string) (string, error) {
	return rueidisScript.Exec(ctx, r.c, []string{key}, []string{value}).ToString()
}

func (r rueidisCaller) publish(ctx context.Context, channel, message string) error {
	return r.c.Do(ctx, r.c.B().Publish().Channel(channel).Message(message).Build()).Error()
}

func (r rueidisCaller) listen(ctx context.Context, channel string, received func(string), failed func(error)) {
	for ctx.Err() == nil {
		err := r.c.Receive(ctx, r.c.B().Subscribe().Channel(channel).Build(), func(m rueidis.PubSubMessage) { received(m.Message) })
		if err != nil {
			failed(err)
		}
		<-time.After(20 * time.Millisecond)
	}
}

func (r rueidisCaller) close() { r.c.Close() }
