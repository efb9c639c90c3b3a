package slot

// The checksum is CRC-16/XMODEM: polynomial x^16+x^12+x^5+1, initial value 0,
// no reflection, no final xor (Redis Cluster specification, appendix A).
const polynomial = 0x1021

// crcTable[k][i] is the remainder of the byte i with k zero bytes after it, shifted left by eight bits.
var crcTable = func() (t [8][256]uint16) {
	for i := range t[0] {
		r := uint16(i) << 8
		for range 8 {
			if r&0x8000 != 0 {
				r = r<<1 ^ polynomial
			} else {
				r <<= 1
			}
		}
		t[0][i] = r
	}
	for k := range 7 {
		for i, r := range t[k] {
			t[k+1][i] = r<<8 ^ t[0][r>>8]
		}
	}
	return t
}()

// CRC16 returns the checksum with which Redis hashes keys. It is 0 for an empty b. It processes up to eight bytes at a time, with
// independent table lookups.
func CRC16(b []byte) uint16 {
	var crc uint16
	t := &crcTable
	for ; len(b) >= 8; b = b[8:] {
		crc = t[7][b[0]^byte(crc>>8)] ^ t[6][b[1]^byte(crc)] ^ t[5][b[2]] ^ t[4][b[3]] ^
			t[3][b[4]] ^ t[2][b[5]] ^ t[1][b[6]] ^ t[0][b[7]]
	}
	if len(b) >= 4 {
		crc, b = t[3][b[0]^byte(crc>>8)]^t[2][b[1]^byte(crc)]^t[1][b[2]]^t[0][b[3]], b[4:]
	}
	if len(b) >= 2 {
		crc, b = t[1][b[0]^byte(crc>>8)]^t[0][b[1]^byte(crc)], b[2:]
	}
	for _, c := range b {
		crc = crc<<8 ^ t[0][byte(crc>>8)^c]
	}
	return crc
}
