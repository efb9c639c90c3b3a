package datacmd

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/geo"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/store"
)

// pointArg parses a longitude and a latitude, or replies with an error. Mirrors geo.c:extractLongLatOrReply.
func pointArg(c *client.Conn, args [][]byte) (p geo.Point, ok bool) {
	if p.Longitude, ok = scoreArg(c, args[0]); !ok {
		return p, false
	}
	if p.Latitude, ok = scoreArg(c, args[1]); !ok {
		return p, false
	}
	if !p.Valid() {
		c.Err("ERR invalid longitude,latitude pair " + sixDecimals(p.Longitude) + "," + sixDecimals(p.Latitude))
		return p, false
	}
	return p, true
}

// sixDecimals formats f like C's %f.
func sixDecimals(f float64) string {
	if math.IsInf(f, 0) {
		return strings.TrimPrefix(strings.ToLower(fmt.Sprint(f)), "+")
	}
	return strconv.FormatFloat(f, 'f', 6, 64)
}

// unitArg returns the length of a unit in meters, or replies with an error. Mirrors geo.c:extractUnitOrReply.
func unitArg(c *client.Conn, arg []byte) (meters float64, ok bool) {
	switch table.Option(arg) {
	case "m":
		return 1, true
	case "km":
		return 1000, true
	case "ft":
		return 0.3048, true
	case "mi":
		return 1609.34, true
	}
	c.Err("ERR unsupported unit provided. please use M, KM, FT, MI")
	return 0, false
}

// replyDistance replies with four decimals. Mirrors geo.c:addReplyDoubleDistance.
func replyDistance(c *client.Conn, d float64) {
	c.Text(strconv.FormatFloat(math.RoundToEven(d*10000)/10000, 'f', 4, 64))
}

// geoAdd mirrors geo.c:geoaddCommand: it runs and is propagated as a ZADD.
func geoAdd(ks *Keyspace, c *client.Conn) {
	at := 2
	nx, xx := false, false
options:
	for ; at < len(c.Argv); at++ {
		switch table.Option(c.Argv[at]) {
		case "nx":
			nx = true
		case "xx":
			xx = true
		case "ch":
		default:
			break options
		}
	}
	if (len(c.Argv)-at)%3 != 0 || nx && xx {
		c.SyntaxError()
		return
	}
	argv := append([][]byte{[]byte("zadd")}, c.Argv[1:at]...)
	for ; at < len(c.Argv); at += 3 {
		p, ok := pointArg(c, c.Argv[at:])
		if !ok {
			return
		}
		argv = append(argv, cstr.FormatInt(int64(geo.Score(p))), c.Argv[at+2])
	}
	given := c.Argv
	c.Argv = argv
	zadd(ks, c, false)
	c.Argv = given
	if ks.propagation.Changed {
		ks.propagation.Replace("zadd", argv[1:]...)
	}
}

// scores replies with an array, calling reply or missing for each member in the arguments.
func (ks *Keyspace) scores(c *client.Conn, missing func(), reply func(score float64)) {
	z, ok := ks.zset(c, c.Argv[1])
	if !ok {
		return
	}
	c.Array(len(c.Argv) - 2)
	for _, m := range c.Argv[2:] {
		if score, ok := scoreOf(z, m); ok {
			reply(score)
		} else {
			missing()
		}
	}
}

// scoreOf returns a member's score. z may be nil.
func scoreOf(z *store.ZSet, member []byte) (float64, bool) {
	if z == nil {
		return 0, false
	}
	return z.Score(member)
}

func geoPos(ks *Keyspace, c *client.Conn) {
	ks.scores(c, c.NullArray, func(score float64) { replyPoint(c, geo.At(score)) })
}

func geoHash(ks *Keyspace, c *client.Conn) {
	ks.scores(c, c.Null, func(score float64) { c.Text(geo.Geohash(score)) })
}

func replyPoint(c *client.Conn, p geo.Point) {
	c.Array(2)
	c.Double(p.Longitude)
	c.Double(p.Latitude)
}

// geoDist mirrors geo.c:geodistCommand.
func geoDist(ks *Keyspace, c *client.Conn) {
	unit := 1.0
	if len(c.Argv) > 5 {
		c.SyntaxError()
		return
	}
	if len(c.Argv) == 5 {
		var ok bool
		if unit, ok = unitArg(c, c.Argv[4]); !ok {
			return
		}
	}
	z, ok := ks.zset(c, c.Argv[1])
	if !ok {
		return
	}
	from, ok1 := scoreOf(z, c.Argv[2])
	to, ok2 := scoreOf(z, c.Argv[3])
	if !ok1 || !ok2 {
		c.Null()
		return
	}
	replyDistance(c, geo.Distance(geo.At(from), geo.At(to))/unit)
}

// place is a sorted set member with its position.
type place struct {
	member   string
	score    float64
	at       geo.Point
	distance float64 // the distance from the center of a search, in meters, if the search needs it
}

// placesIn returns the members inside a shape. most limits the results, unless it is 0. Mirrors geo.c:geoGetPointsInRange.
func placesIn(z *store.ZSet, shape *geo.Shape, most int) (out []place) {
	for _, r := range shape.Ranges() {
		if most > 0 && len(out) >= most {
			break
		}
		for m := range z.From(r[0]) {
			if m.Score >= r[1] {
				break
			}
			if p := geo.At(m.Score); shape.Holds(p) {
				out = append(out, place{member: m.Member, score: m.Score, at: p})
			}
			if most > 0 && len(out) >= most {
				break
			}
		}
	}
	return out
}
