// Package aof implements the append-only file in the multi-part format of Redis 8.6.3: a directory with a manifest, one
// base file and incremental files. A single-file AOF from before Redis 7 is adopted as the base.
//
// It reads what Redis writes, and Redis reads what it writes. The caller reads a base in RDB format, and writes the new base during a
// rewrite.
//
// The package treats commands as lists of arguments and does not interpret them. It has no clock: the caller decides when to sync. It is
// not safe for concurrent use.
package aof
