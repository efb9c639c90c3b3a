// Package rdb reads and writes values and RDB files as Redis 8.6 does: RDB version 13, and every older version that
// Redis reads.
//
// It rejects module data, naming the module.
//
// It has no files, sockets or clock. It follows rdb.c, listpack.c, ziplist.c, zipmap.c and intset.c of Redis 8.6.3.
package rdb
