// Command capturerdb records how a running Redis encodes values in RDB, into node/rdb/testdata. values.jsonl has DUMP payloads with their
// contents, and payloads in older formats, built here, that this Redis accepts. dump.rdb is a file with all of them.
//
// Usage: go run ./tools/capturerdb -addr 127.0.0.1:6379 -out node/rdb/testdata
//
// The server must be an empty cluster node on this machine that owns every slot. Its keys are deleted.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/redis/go-redis/v9"
)

func main() {
	addr := flag.String("addr", "127.0.0.1:6379", "address of the Redis to record")
	out := flag.String("out", "node/rdb/testdata", "directory to write")
	flag.Parse()
	if err := run(context.Background(), *addr, *out); err != nil {
		fmt.Fprintln(os.Stderr, "capturerdb:", err)
		os.Exit(1)
	}
}

// record is a line of values.jsonl.
type record struct {
	Name     string   `json:"name"`
	Encoding string   `json:"encoding"`      // OBJECT ENCODING
	Old      []byte   `json:"old,omitempty"` // a payload in an older format that this Redis accepted
	Dump     []byte   `json:"dump"`          // the reply to DUMP
	Content  []string `json:"content"`       // the elements; sorted for sets and hashes
}

func run(ctx context.Context, addr, out string) error {
	c := redis.NewClient(&redis.Options{Addr: addr, Protocol: 2, DisableIdentity: true})
	defer c.Close()
	if err := c.FlushAll(ctx).Err(); err != nil {
		return err
	}
	var lines bytes.Buffer
	enc := json.NewEncoder(&lines)
	for _, v := range values() {
		r := record{Name: v.name, Old: v.old}
		if v.old != nil {
			if err := c.Do(ctx, "RESTORE", v.name, 0, v.old).Err(); err != nil {
				return fmt.Errorf("%s: %w", v.name, err)
			}
		}
		for _, cmd := range v.commands {
			args := []any{cmd[0], v.name}
			for _, w := range cmd[1:] {
				args = append(args, w)
			}
			if err := c.Do(ctx, args...).Err(); err != nil {
				return fmt.Errorf("%s: %s: %w", v.name, cmd[0], err)
			}
		}
		if err := r.read(ctx, c); err != nil {
			return fmt.Errorf("%s: %w", v.name, err)
		}
		if err := enc.Encode(r); err != nil {
			return err
		}
	}
	if err := errors.Join(c.Do(ctx, "PEXPIREAT", "int8", "33000000000000").Err(), c.Save(ctx).Err()); err != nil {
		return err
	}
	dir, err := c.ConfigGet(ctx, "dir").Result()
	if err != nil {
		return err
	}
	file, err := os.ReadFile(filepath.Join(dir["dir"], "dump.rdb"))
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(out, "dump.rdb"), file, 0o644); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(out, "values.jsonl"), lines.Bytes(), 0o644)
}

// read fills in the record from the server.
func (r *record) read(ctx context.Context, c *redis.Client) (err error) {
	dump, encoding, kind := c.Dump(ctx, r.Name), c.ObjectEncoding(ctx, r.Name), c.Type(ctx, r.Name)
	if err := errors.Join(dump.Err(), encoding.Err(), kind.Err()); err != nil {
		return err
	}
	r.Dump, r.Encoding = []byte(dump.Val()), encoding.Val()
	reply := c.Do(ctx, map[string][]any{
		"string": {"GET", r.Name}, "list": {"LRANGE", r.Name, 0, -1}, "set": {"SMEMBERS", r.Name}, "hash": {"HGETALL", r.Name},
		"zset": {"ZRANGE", r.Name, 0, -1, "WITHSCORES"}, "stream": {"XLEN", r.Name},
	}[kind.Val()]...)
	r.Content, err = reply.StringSlice()
	switch kind.Val() {
	case "string", "stream":
		r.Content, err = []string{fmt.Sprint(reply.Val())}, reply.Err()
	case "set":
		slices.Sort(r.Content)
	case "hash":
		r.Content = slices.Concat(slices.SortedFunc(slices.Chunk(r.Content, 2), slices.Compare)...)
	}
	return err
}
