// Package geo implements the geohashes that Redis stores as sorted set scores, and distances that agree with Redis to
// the last digit shown.
package geo

import "math"

// Point is a position, in degrees.
type Point struct{ Longitude, Latitude float64 }

// The range of valid coordinates, which excludes the poles.
const (
	MaxLongitude = 180
	MaxLatitude  = 85.05112878
)

// Valid reports whether a point can be stored.
func (p Point) Valid() bool {
	return p.Longitude >= -MaxLongitude && p.Longitude <= MaxLongitude && p.Latitude >= -MaxLatitude && p.Latitude <= MaxLatitude
}

// cell is a geohash area: each step halves both sides. The even bits encode the latitude and the odd bits the longitude. The zero cell is
// invalid.
type cell struct {
	bits  uint64
	steps uint
}

// finest is the number of steps in a score.
const finest = 26

// cellOf returns the cell of a point, on a map whose latitudes end at top. Mirrors geohash.c:geohashEncode.
func cellOf(p Point, top float64, steps uint) cell {
	scale := float64(uint64(1) << steps)
	y := (p.Latitude + top) / (top + top) * scale
	x := (p.Longitude + MaxLongitude) / (MaxLongitude + MaxLongitude) * scale
	return cell{spread(uint32(y)) | spread(uint32(x))<<1, steps}
}

// box is the area that a cell covers.
type box struct{ west, east, south, north float64 }

// box mirrors geohash.c:geohashDecode. Products are rounded before they are added, as in every build of Redis.
func (c cell) box() box {
	scale := float64(uint64(1) << c.steps)
	edge := func(low float64, i uint32) float64 { return low + float64(float64(i)/scale*(-low-low)) }
	x, y := gather(c.bits>>1), gather(c.bits)
	return box{edge(-MaxLongitude, x), edge(-MaxLongitude, x+1), edge(-MaxLatitude, y), edge(-MaxLatitude, y+1)}
}

// scores returns the range [low, high) of the scores in a cell.
func (c cell) scores() (low, high float64) {
	shift := 2 * (finest - c.steps)
	return float64(c.bits << shift), float64((c.bits + 1) << shift)
}

// move returns the cell that is the given number of cells to the east and north, wrapping around at the edges.
func (c cell) move(east, north int) cell {
	mask := uint32(1)<<c.steps - 1
	x, y := gather(c.bits>>1), gather(c.bits)
	if east != 0 {
		x = (x + uint32(east)) & mask
	}
	if north != 0 {
		y = (y + uint32(north)) & mask // a point on the northern edge is beyond the last cell, until it moves
	}
	return cell{spread(y) | spread(x)<<1, c.steps}
}

// Score returns the sorted set score of a point.
func Score(p Point) uint64 { return cellOf(p, MaxLatitude, finest).bits }

// At returns the center of a score's cell. It accepts any number.
func At(score float64) Point {
	b := cell{toBits(score), finest}.box()
	clamp := func(v, most float64) float64 { return min(max(v, -most), most) }
	return Point{clamp((b.west+b.east)/2, MaxLongitude), clamp((b.south+b.north)/2, MaxLatitude)}
}

// toBits converts a score to an integer as x86 does, even if it is not a valid hash.
func toBits(f float64) uint64 {
	const half = 1 << 63
	switch {
	case f >= -half && f < half:
		return uint64(int64(f))
	case f >= half && f < 2*half:
		return uint64(int64(f-half)) ^ half
	case f >= 2*half:
		return 0
	}
	return half
}

// Geohash returns the standard geohash string for a score. The standard's latitudes extend to the poles. Mirrors geo.c:geohashCommand.
func Geohash(score float64) string {
	const alphabet = "0123456789bcdefghjkmnpqrstuvwxyz"
	bits := cellOf(At(score), 90, finest).bits
	var out [11]byte
	for i := range 10 {
		out[i] = alphabet[bits>>(47-5*i)&31]
	}
	out[10] = alphabet[0] // only two of its bits are known
	return string(out[:])
}

// spread moves bit i of v to bit 2i.
func spread(v uint32) (out uint64) {
	out = uint64(v)
	out = (out | out<<16) & 0x0000ffff0000ffff
	out = (out | out<<8) & 0x00ff00ff00ff00ff
	out = (out | out<<4) & 0x0f0f0f0f0f0f0f0f
	out = (out | out<<2) & 0x3333333333333333
	return (out | out<<1) & 0x5555555555555555
}

// gather is the inverse of spread.
func gather(v uint64) uint32 {
	v &= 0x5555555555555555
	v = (v | v>>1) & 0x3333333333333333
	v = (v | v>>2) & 0x0f0f0f0f0f0f0f0f
	v = (v | v>>4) & 0x00ff00ff00ff00ff
	v = (v | v>>8) & 0x0000ffff0000ffff
	return uint32(v | v>>16)
}

func radians(degrees float64) float64 { return degrees * (float64(math.Pi) / 180) }
func degrees(radians float64) float64 { return radians / (float64(math.Pi) / 180) }
