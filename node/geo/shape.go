package geo

import "math"

// Shape is a search area around a point: a circle, or a box aligned with the meridians.
type Shape struct {
	Center        Point
	Radius        float64
	Box           bool
	Width, Height float64
	Unit          float64 // the unit of the lengths, in meters
}

// Holds reports whether a point is in the shape. Mirrors geo.c:geoWithinShape.
func (s *Shape) Holds(p Point) bool {
	if !s.Box {
		return within(s.Center, p, s.Radius*s.Unit)
	}
	return northward(s.Center, p) <= s.Height*s.Unit/2 && within(p, Point{s.Center.Longitude, p.Latitude}, s.Width*s.Unit/2)
}

// Ranges returns half-open ranges of scores that cover the shape, in the order in which Redis searches them. Mirrors
// geohash_helper.c:geohashCalculateAreasByShapeWGS84 and geo.c:membersOfAllNeighbors.
func (s *Shape) Ranges() (ranges [][2]float64) {
	around := s.bounds()
	steps := s.steps()
	middle := cellOf(s.Center, MaxLatitude, steps)
	if steps > 1 && !middle.neighborsCover(around) {
		steps--
		middle = cellOf(s.Center, MaxLatitude, steps)
	}
	in := middle.box()
	var last *cell
	for i, d := range [9][2]int{{0, 0}, {0, 1}, {0, -1}, {1, 0}, {-1, 0}, {1, 1}, {-1, 1}, {1, -1}, {-1, -1}} {
		east, north := d[0], d[1]
		if steps >= 2 && (north < 0 && in.south < around.south || north > 0 && in.north > around.north ||
			east < 0 && in.west < around.west || east > 0 && in.east > around.east) {
			continue
		}
		c := middle.move(east, north)
		if last != nil && *last == c {
			continue // with very large cells, a neighbor may appear twice
		}
		if i > 0 { // the middle is not compared
			last = &c
		}
		low, high := c.scores()
		ranges = append(ranges, [2]float64{low, high})
	}
	return ranges
}

// neighborsCover reports whether a cell and its neighbors cover a box.
func (c cell) neighborsCover(b box) bool {
	return c.move(0, 1).box().north >= b.north && c.move(0, -1).box().south <= b.south &&
		c.move(1, 0).box().east >= b.east && c.move(-1, 0).box().west <= b.west
}

// bounds mirrors geohash_helper.c:geohashBoundingBox.
func (s *Shape) bounds() box {
	height, width := s.Unit*s.Radius, s.Unit*s.Radius
	if s.Box {
		height, width = s.Unit*(s.Height/2), s.Unit*(s.Width/2)
	}
	up := degrees(height / earthRadius)
	far := up // to the latitude where the shape spans more degrees
	if s.Center.Latitude < 0 {
		far = -up
	}
	aside := degrees(width / earthRadius / math.Cos(radians(s.Center.Latitude+far)))
	return box{s.Center.Longitude - aside, s.Center.Longitude + aside, s.Center.Latitude - up, s.Center.Latitude + up}
}

// steps returns the precision at which a few cells cover the shape. Mirrors geohash_helper.c:geohashEstimateStepsByRadius.
func (s *Shape) steps() uint {
	const equator = 20037726.37 // half its length, in meters
	reach := s.Radius
	if s.Box {
		reach = math.Sqrt(s.Width/2*(s.Width/2) + float64(s.Height/2*(s.Height/2)))
	}
	reach *= s.Unit
	if reach == 0 {
		return finest
	}
	steps := -1
	for ; reach < equator; reach *= 2 {
		steps++
	}
	if latitude := math.Abs(s.Center.Latitude); latitude > 80 {
		steps -= 2
	} else if latitude > 66 {
		steps--
	}
	return uint(min(max(steps, 1), finest))
}
