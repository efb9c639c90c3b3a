// Package rdbsum computes the checksum at the end of an RDB file or a DUMP payload. The bundled node has its own, which the harness tests.
package rdbsum

import "hash/crc64"

var jones = crc64.MakeTable(0x95ac9329ac4bc9b5)

// Of returns Redis's CRC-64 of b. Unlike Go's, it inverts neither its start value nor its result.
func Of(b []byte) uint64 { return ^crc64.Update(^uint64(0), jones, b) }
