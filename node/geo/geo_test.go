package geo

import (
	"math"
	"math/rand/v2"
	"testing"
)

// The values are those of Redis 8.6.3.
func TestScores(t *testing.T) {
	for _, tc := range []struct {
		p    Point
		want uint64
		at   Point
		text string
	}{
		{Point{13.361389, 38.115556}, 3479099956230698, Point{13.361389338970184, 38.1155563954963}, "sqc8b49rny0"},
		{Point{15.087269, 37.5}, 3479447191489404, Point{15.087267458438873, 37.499999361950834}, "sqdtr6djqf0"},
	} {
		score := Score(tc.p)
		if score != tc.want {
			t.Errorf("score of %v: %d, want %d", tc.p, score, tc.want)
		}
		if at := At(float64(score)); at != tc.at {
			t.Errorf("%d is at %v, want %v", score, at, tc.at)
		}
		if text := Geohash(float64(score)); text != tc.text {
			t.Errorf("geohash of %v: %s, want %s", tc.p, text, tc.text)
		}
	}
}

func TestDistance(t *testing.T) {
	catania, palermo, center := At(3479447370796909), At(3479099956230698), Point{15, 37}
	for _, tc := range []struct {
		p    Point
		want float64
	}{{catania, 56.4412578701582}, {palermo, 190.44242984775784}} {
		if got := Distance(center, tc.p) / 1000; got != tc.want {
			t.Errorf("distance to %v: %v, want %v", tc.p, got, tc.want)
		}
	}
	if got := Distance(Point{0, -10}, Point{0, 10}); got != northward(Point{0, -10}, Point{0, 10}) {
		t.Errorf("along a meridian: %v", got)
	}
}

// Every point of a shape is in one of its ranges, also near the edges of the map.
func TestRangesCoverShapes(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	between := func(low, high float64) float64 { return low + r.Float64()*(high-low) }
	held := 0
	for range 3000 {
		s := Shape{Center: Point{between(-180, 180), between(-70, 70)}, Radius: math.Pow(10, between(0, 6)), Unit: 1}
		if r.IntN(2) == 0 {
			s.Box, s.Width, s.Height = true, s.Radius, s.Radius*between(0.1, 2)
		}
		ranges := s.Ranges()
		around := s.bounds()
		for range 20 {
			p := Point{between(max(around.west, -180), min(around.east, 180)), between(max(around.south, -85), min(around.north, 85))}
			score := float64(Score(p))
			if !s.Holds(At(score)) {
				continue
			}
			held++
			found := false
			for _, r := range ranges {
				found = found || score >= r[0] && score < r[1]
			}
			if !found {
				t.Fatalf("%+v holds %v, but no range of %v has its score %v", s, p, ranges, score)
			}
		}
	}
	if held < 10_000 {
		t.Errorf("only %d points were in a shape", held)
	}
}

func TestExact(t *testing.T) {
	for _, tc := range []struct {
		name      string
		got, want float64
	}{
		{"sin 1", sin(1), 0.8414709848078965},
		{"sin π", sin(math.Pi), 1.2246467991473532e-16},
		{"sin -3", sin(-3), -0.1411200080598672},
		{"cos 1", cos(1), 0.5403023058681398},
		{"cos 1.5", cos(1.5), 0.0707372016677029},
		{"cos 3", cos(3), -0.9899924966004454},
		{"asin 0.5", asin(0.5), 0.5235987755982989},
		{"asin 1", asin(1), math.Pi / 2},
		{"asin 1e-9", asin(1e-9), 1e-9},
	} {
		if tc.got != tc.want {
			t.Errorf("%s = %v, want %v", tc.name, tc.got, tc.want)
		}
	}
	r := rand.New(rand.NewPCG(3, 4))
	for range 1000 {
		x := r.Float64()*6 - 3
		s, c := sineOf(x, 0), sineOf(x, 1)
		if off := s.mul(s).add(c.mul(c)).add(wide{hi: -1}); math.Abs(off.hi) > 1e-30 {
			t.Fatalf("sin²+cos² of %v is off by %v", x, off)
		}
		if math.Abs(s.hi-math.Sin(x)) > 1e-15 || math.Abs(c.hi-math.Cos(x)) > 1e-15 {
			t.Fatalf("sin and cos of %v: %v %v", x, s, c)
		}
	}
}

// Any score maps to a valid position, since a sorted set may hold scores that are not geohashes.
func TestAnyScore(t *testing.T) {
	for _, f := range []float64{-1, 0, 0.5, 1 << 52, 1 << 63, 1e300, math.Inf(1), math.Inf(-1)} {
		if p := At(f); !p.Valid() {
			t.Errorf("%v is at %v", f, p)
		}
		if g := Geohash(f); len(g) != 11 {
			t.Errorf("geohash of %v: %q", f, g)
		}
	}
}
