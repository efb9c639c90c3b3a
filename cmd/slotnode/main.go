// Command slotnode is a Redis Cluster node: a drop-in redis-server in cluster
// mode. See node/server.
//
// docs/reference/node.md has the differences from Redis that a user is likely to meet. The rarer ones follow.
//
// # Replication and files
//
//   - The replication stream also has most side effects that Redis's replicas miss, such as a new stream consumer that got no entry.
//   - If a master sends a write that the node does not support, or SYNC, PSYNC, MONITOR, CLIENT TRACKING or a blocking command, the replica
//     asks for a full synchronization. An append-only file with such a command is refused, and so is one with a payload or a size that
//     the node cannot take.
//   - A replica that has fallen back to SYNC has no replication id, so that nothing resumes at a wrong offset.
//   - With repl-diskless-sync no, the RDB file is still written straight to the socket if the replica supports that. Replicas that have
//     waited together get a transfer each, and repl-diskless-load keeps the old keys until the new ones are loaded.
//   - CLUSTER RESET of a replica also logs FLUSHALL, so that its keys do not return from the append-only file.
//   - CLUSTER SETSLOT syncs nodes.conf, so each call waits for the disk.
//   - The lock on nodes.conf moves to each new file. Redis loses it when the file is first replaced.
//   - While it loads, the node also refuses most of DEBUG, which could overwrite the files with incomplete data.
//   - In a slot migration, the node answers a command that comes before the RDB transfer, and cancels the import if the source sends a
//     reply in the place of a command. Redis stalls in both cases.
//
// # Memory and limits
//
//   - The heap can exceed maxmemory by about a sixteenth between two collections. Below 32 MB, up to 4 MB of working buffers do not count.
//   - used_memory includes garbage. Below 32 MB it does so only up to maxmemory, and with at most 500 keys it is the sum of the keys,
//     the clients' input, and what else the last collection found. INFO never collects garbage.
//   - After COPY, a list, a small collection or a string of 1 KB or more counts toward maxmemory only once, until either key is changed.
//   - For client-output-buffer-limit, replies count in full. Redis 8.6.3 does not count strings of 16 KB or more that it sends without copying.
//   - A random sample with a count below -16,777,216 is refused, and so is a string, LCS table or sample above 1 GB and a quarter of the
//     machine's memory.
//   - Like Redis, the node exits if it runs out of memory, and on DEBUG PANIC, SEGFAULT, ASSERT and OOM.
//
// # Configuration and reports
//
//   - The node refuses tls-port, tls-cluster, tls-replication and a locale-collate other than byte order. With syslog-enabled, lines also
//     go to its own log.
//   - The default of bind is "127.0.0.1 -::1". As in Redis, CONFIG SET bind does not move the bus port.
//   - For unixsocket, it replaces a socket on which nobody listens, but no other file.
//   - After CONFIG SET port, it keeps announcing the bus port on which it listens.
//   - It refuses DEBUG DICT-RESIZING 0, REPLY-COPY-AVOIDANCE 1 and ALLOCSIZE-SLOTS-ASSERT 1, and lists no module.
//   - INFO shows 0 for forks, copy-on-write, defragmentation, I/O threads and Lua's heap. Only INFO keysizes has the memory histograms, and
//     lazyfreed_objects counts the keys of migrated slots. LATENCY has only the events command and fast-command.
//   - In an embedded node, MEMORY PURGE does nothing, and the main thread's processor time is the time in which the event loop did not
//     wait.
//
// # Scripts
//
// The node has its own Lua 5.1, with cjson, cmsgpack, struct and bit. It follows Redis on x86-64, including the limits of 20,000 nested
// calls, 200 nested pcalls or coroutines, and 8,000 values from unpack. It differs in these ways:
//   - A script that grows the live heap by half of the machine's memory gets the error "not enough memory".
//   - SCRIPT KILL also stops a slow pattern match or sort, and a pattern with more than 200,000 nested choices is an error.
//   - A stack overflow always comes after 20,000 calls; Redis's first comes after 16,384. A jump over more than 131,071 instructions
//     compiles.
//   - FUNCTION LOAD times out after about 134 million instructions, not after 500 ms.
//   - Weak tables lose entries only in collectgarbage, which counts the values that the script can reach. __gc is never called.
//   - Powers, logarithms and trigonometric functions can differ in the last digits.
//   - string.dump returns only a header, and an error with a read-only table reports the position =[C]:-1.
package main

import (
	"context"
	"os"

	"github.com/slotdiff/slotdiff/node/server"
)

func main() { os.Exit(server.Main(context.Background(), os.Args[1:], os.Stdout, os.Stderr)) }
