package rdb

import (
	"encoding/binary"
	"hash/crc64"
)

// jones is the polynomial of Redis's CRC64, reflected.
const jones = 0x95ac9329ac4bc9b5

// crcTables has the checksum of every byte that is followed by 0 to 7 zeros. Package crc64 would compute these anew in every call, because
// it keeps them only for its own polynomials.
var crcTables = func() *[8]crc64.Table {
	t := &[8]crc64.Table{*crc64.MakeTable(jones)}
	for zeros := 1; zeros < len(t); zeros++ {
		for i, sum := range &t[zeros-1] {
			t[zeros][i] = t[0][byte(sum)] ^ sum>>8
		}
	}
	return t
}()

// checksum continues a checksum, which starts at 0.
func checksum(sum uint64, b []byte) uint64 {
	t := crcTables
	for ; len(b) >= 8; b = b[8:] {
		v := sum ^ binary.LittleEndian.Uint64(b)
		sum = (t[7][byte(v)] ^ t[6][byte(v>>8)]) ^ (t[5][byte(v>>16)] ^ t[4][byte(v>>24)]) ^
			((t[3][byte(v>>32)] ^ t[2][byte(v>>40)]) ^ (t[1][byte(v>>48)] ^ t[0][v>>56]))
	}
	for _, c := range b {
		sum = t[0][byte(sum)^c] ^ sum>>8
	}
	return sum
}
