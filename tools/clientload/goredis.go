package main

import (
	"context"
	"errors"

	"github.com/redis/go-redis/v9"
)

type goRedis struct{ c *redis.ClusterClient }

var goRedisScript = redis.NewScript(setScript)

func newGoRedis(addrs []string) (caller, error) {
	return goRedis{redis.NewClusterClient(&redis.ClusterOptions{Addrs: addrs})}, nil
}

func (g goRedis) set(ctx context.Context, key, value string) error {
	return g.c.Set(ctx, key, value, 0).Err()
}

func (g goRedis) get(ctx context.Context, key string) (string, error) {
	v, err := g.c.Get(ctx, key).Result()
	if errors.Is(err, redis.Nil) {
		return "", nil
	}
	return v, err
}

func (g goRedis) pipeline(ctx context.Context, keys []string, value string) error {
	_, err := g.c.Pipelined(ctx, func(p redis.Pipeliner) error {
		for _, k := range keys {
			p.Set(ctx, k, value, 0)
		}
		return nil
	})
	return err
}

func (g goRedis) transaction(ctx context.Context, keys []string, value string) error {
	_, err := g.c.TxPipelined(ctx, func(p redis.Pipeliner) error {
		for _, k := range keys {
			p.Set(ctx, k, value, 0)
		}
		return nil
	})
	return err
}

func (g goRedis) script(ctx context.Context, key, value string) (string, error) {
	return goRedisScript.Run(ctx, g.c, []string{key}, value).Text()
}

func (g goRedis) publish(ctx context.Context, channel, message string) error {
	return g.c.Publish(ctx, channel, message).Err()
}

func (g goRedis) listen(ctx context.Context, channel string, received func(string), _ func(error)) {
	sub := g.c.Subscribe(ctx, channel) // it resubscribes by itself
	defer sub.Close()
	for m := range sub.Channel() {
		received(m.Payload)
	}
}

func (g goRedis) close() { g.c.Close() }
