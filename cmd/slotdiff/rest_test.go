//go:build linux && slow

package main

import "testing"

// Two builds with TLS gain the cases about it, which the rest of a stopped shard takes from the first part.
func TestRestOfAShardWithGainedCasesMergesWithIt(t *testing.T) {
	t.Parallel()
	_, run := withRedis(t)
	const shard = "run --new --oracle cmd:./redis --target cmd:./redis --swarm-episodes 0 --bus-episodes 0 --shard 1000/1000"
	run(shard+" --max-time 1ms --out parts/first", 3, "--rest-of")
	run(shard+" --rest-of parts/first/latest --out parts/rest", 0, "result: passed")
	run("merge parts --out merged", 3, "missing shards: 1/1000")
}
