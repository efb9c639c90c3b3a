package geo

import "math"

// earthRadius is the quadratic mean for WGS-84, in meters.
const earthRadius = 6372797.560856

// Distance returns the great-circle distance between two points, in meters. Products are rounded before they are added, as in every build
// of Redis. Mirrors geohash_helper.c:geohashGetDistance.
func Distance(a, b Point) float64 { return distance(a, b, sin, cos, asin) }

// within reports whether the [Distance] of two points is at most limit. Package math is faster, and its wrong last digits matter only near
// the limit.
func within(a, b Point, limit float64) bool {
	if rough := distance(a, b, math.Sin, math.Cos, math.Asin); math.Abs(rough-limit) > limit*1e-6+1 {
		return rough < limit
	}
	return Distance(a, b) <= limit
}

func distance(a, b Point, sin, cos, asin func(float64) float64) float64 {
	v := sin((radians(b.Longitude) - radians(a.Longitude)) / 2)
	if v == 0 {
		return northward(a, b)
	}
	from, to := radians(a.Latitude), radians(b.Latitude)
	u := sin((to - from) / 2)
	return 2 * earthRadius * asin(math.Sqrt(float64(u*u)+float64(cos(from)*cos(to)*v*v)))
}

// northward returns the distance between the latitudes of two points.
func northward(a, b Point) float64 {
	return earthRadius * math.Abs(radians(b.Latitude)-radians(a.Latitude))
}
