package geo

import "math"

// earthRadius is the quadratic mean for WGS-84, in meters.
const earthRadius = 6372797.560856

// Distance returns the great-circle distance between two points, in meters. Products are rounded before they are added, as in every build
// of Redis. Mirrors geohash_helper.c:geohashGetDistance.
func Distance(a, b Point) float64 { return distance(a, b, sin, cos, asin) }

// within reports whether the [Distance] of two points is at most limit. Rough functions are faster, and their wrong last digits matter only
// near the limit.
func within(a, b Point, limit float64) bool {
	if rough := distance(a, b, roughSin, math.Cos, roughAsin); math.Abs(rough-limit) > limit*1e-6+1 {
		return rough < limit
	}
	return Distance(a, b) <= limit
}

// smallAngle is the argument, about 130 km on the earth, below which two terms of a series give nine digits of sin and asin.
const smallAngle = 0.01

func roughSin(x float64) float64 {
	if math.Abs(x) < smallAngle {
		return x - x*x*x*(1.0/6)
	}
	return math.Sin(x)
}

func roughAsin(x float64) float64 {
	if math.Abs(x) < smallAngle {
		return x + x*x*x*(1.0/6)
	}
	return math.Asin(x)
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
