// Package rdb reads and writes values, and files of them, as Redis 8.6 does: RDB version 13, and every older version that it
// reads.
//
// It refuses what belongs to modules, by the module's name.
//
// It has no file, socket or clock. Facts are those of rdb.c, listpack.c, ziplist.c, zipmap.c and intset.c of 8.6.3.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package rdb
