// Command clientload runs a read, write, pipeline, transaction, pub/sub and script workload on a Redis Cluster, with one client library at
// its default settings. It is a separate module, so that the libraries are not dependencies of slotdiff.
//
//	clientload -client rueidis -tags a,b,c 127.0.0.1:7000 127.0.0.1:7001
//
// Each line that it reads names a phase. It prints the name as a JSON string once it has finished 500 more calls.
// At the end of its input it stops, reads every key and prints a [Report] as JSON.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"strings"
	"sync"
)

// caller is a cluster client. It is safe for concurrent use. The keys of a transaction share a hash tag; those of a pipeline do not.
type caller interface {
	set(ctx context.Context, key, value string) error
	get(ctx context.Context, key string) (string, error) // "" if the key does not exist
	pipeline(ctx context.Context, keys []string, value string) error
	transaction(ctx context.Context, keys []string, value string) error
	script(ctx context.Context, key, value string) (string, error)
	publish(ctx context.Context, channel, message string) error
	// listen reports every message, and every error that ends a subscription, until ctx is done.
	listen(ctx context.Context, channel string, received func(message string), failed func(error))
	close()
}

var callers = map[string]func(addrs []string) (caller, error){"go-redis": newGoRedis, "rueidis": newRueidis, "radix": newRadix}

// setScript is what the workload's script does.
const setScript = "redis.call('SET', KEYS[1], ARGV[1]) return redis.call('GET', KEYS[1])"

// Report is the result of a run.
type Report struct {
	Done   map[string]int // successful calls, by operation
	Errors map[string]int // counts by "PHASE: one key|several keys|subscription: ERROR"
	Wrong  []string       // values that no write explains
}

func main() {
	name := flag.String("client", "go-redis", "go-redis, rueidis or radix")
	tags := flag.String("tags", "a,b,c", "hash tags of the keys")
	workers := flag.Int("workers", 4, "goroutines that share the client")
	flag.Parse()
	if err := run(*name, strings.Split(*tags, ","), *workers, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "clientload:", err)
		os.Exit(1)
	}
}

func run(name string, tags []string, workers int, addrs []string) error {
	connect := callers[name]
	if connect == nil {
		return fmt.Errorf("unknown client %q; want go-redis, rueidis or radix", name)
	}
	c, err := connect(addrs)
	if err != nil {
		return err
	}
	defer c.close()
	notes := &notes{phase: "start", report: Report{Done: map[string]int{}, Errors: map[string]int{}}}
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	sub := listen(ctx, c, name, notes)
	var wg sync.WaitGroup
	var all []*worker
	for i := range workers {
		w := newWorker(c, notes, fmt.Sprintf("%s:%d", name, i), tags, sub.channel)
		all = append(all, w)
		wg.Go(func() { w.run(ctx) })
	}
	out := json.NewEncoder(os.Stdout)
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		<-notes.enter(in.Text())
		if err := out.Encode(in.Text()); err != nil {
			return err
		}
	}
	stop()
	wg.Wait()
	for _, w := range all {
		wg.Go(w.check)
	}
	wg.Go(sub.check)
	wg.Wait()
	return out.Encode(notes.report)
}
