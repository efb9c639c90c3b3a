package datacmd

import (
	"cmp"
	"slices"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/geo"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/store"
)

// geoQuery holds the arguments of GEORADIUS, GEOSEARCH and their variants.
type geoQuery struct {
	key    []byte
	rest   [][]byte // the options
	search bool     // the command is GEOSEARCH or GEOSEARCHSTORE
	stores bool     // the command accepts STORE and STOREDIST

	shape        geo.Shape
	center, area string // the options that set the center and the area
	store        []byte // the destination key, or nil
	distances    bool   // distances are stored in place of positions
	withDist     bool
	withHash     bool
	withCoord    bool
	order        int // 1 is nearest first, -1 farthest first, 0 unsorted
	count        int64
	any          bool
}

// geoRadius parses the positional arguments of GEORADIUS and its variants. Mirrors the beginning of geo.c:georadiusGeneric.
func (ks *Keyspace) geoRadius(c *client.Conn, byMember, stores bool) {
	q := geoQuery{key: c.Argv[1], stores: stores}
	z, ok := ks.zset(c, q.key)
	if !ok {
		return
	}
	at := 4
	switch {
	case !byMember:
		q.shape.Center, ok = pointArg(c, c.Argv[2:])
	case z == nil: // the radius is not even validated
		q.rest = c.Argv[5:]
		ks.findPlaces(c, nil, q)
		return
	default:
		at = 3
		q.shape.Center, ok = memberArg(c, z, c.Argv[2])
	}
	if ok && radiusArg(c, c.Argv[at:], &q.shape) {
		q.rest = c.Argv[at+2:]
		ks.findPlaces(c, z, q)
	}
}

func (ks *Keyspace) searchPlaces(c *client.Conn, q geoQuery) {
	if z, ok := ks.zset(c, q.key); ok {
		ks.findPlaces(c, z, q)
	}
}

// memberArg returns a member's position, or replies with an error.
func memberArg(c *client.Conn, z *store.ZSet, member []byte) (p geo.Point, ok bool) {
	score, ok := z.Score(member)
	if !ok {
		c.Err("ERR could not decode requested zset member")
		return p, false
	}
	return geo.At(score), true
}

func lengthArg(c *client.Conn, arg []byte, name string) (f float64, ok bool) {
	if f, ok = cstr.ParseDouble(arg); !ok {
		c.Err("ERR need numeric " + name)
	}
	return f, ok
}

// radiusArg parses a radius and its unit, or replies with an error.
func radiusArg(c *client.Conn, args [][]byte, s *geo.Shape) (ok bool) {
	if s.Radius, ok = lengthArg(c, args[0], "radius"); !ok {
		return false
	}
	if s.Radius < 0 {
		c.Err("ERR radius cannot be negative")
		return false
	}
	s.Unit, ok = unitArg(c, args[1])
	return ok
}

// boxArg parses a width, a height and their unit, or replies with an error.
func boxArg(c *client.Conn, args [][]byte, s *geo.Shape) (ok bool) {
	s.Box = true
	if s.Width, ok = lengthArg(c, args[0], "width"); !ok {
		return false
	}
	if s.Height, ok = lengthArg(c, args[1], "height"); !ok {
		return false
	}
	if s.Width < 0 || s.Height < 0 {
		c.Err("ERR height or width cannot be negative")
		return false
	}
	s.Unit, ok = unitArg(c, args[2])
	return ok
}

func (q *geoQuery) options(c *client.Conn, z *store.ZSet) (ok bool) {
	for i := 0; i < len(q.rest); i++ {
		rest := q.rest[i+1:]
		switch opt := table.Option(q.rest[i]); {
		case opt == "withdist":
			q.withDist = true
		case opt == "withhash":
			q.withHash = true
		case opt == "withcoord":
			q.withCoord = true
		case opt == "any":
			q.any = true
		case opt == "asc":
			q.order = 1
		case opt == "desc":
			q.order = -1
		case opt == "count" && len(rest) >= 1:
			if q.count, ok = c.IntArg(rest[0]); !ok {
				return false
			}
			if q.count <= 0 {
				c.Err("ERR COUNT must be > 0")
				return false
			}
			i++
		case (opt == "store" || opt == "storedist") && len(rest) >= 1 && q.stores:
			q.store, q.distances = rest[0], opt == "storedist"
			i++
		case opt == "storedist" && q.search && q.store != nil:
			q.distances = true
		default:
			words, ok := q.where(c, z, opt, rest)
			if !ok {
				return false
			}
			i += words
		}
	}
	return true
}

// where parses a FROM* or BY* option of GEOSEARCH and returns its number of arguments, or replies with an error.
func (q *geoQuery) where(c *client.Conn, z *store.ZSet, opt string, rest [][]byte) (words int, ok bool) {
	words = map[string]int{"frommember": 1, "fromlonlat": 2, "byradius": 2, "bybox": 3}[opt]
	from := opt == "frommember" || opt == "fromlonlat"
	if !q.search || words == 0 || len(rest) < words || from && q.center != "" && q.center != opt || !from && q.area != "" && q.area != opt {
		c.SyntaxError()
		return 0, false
	}
	switch opt {
	case "frommember":
		if ok = z == nil; !ok {
			q.shape.Center, ok = memberArg(c, z, rest[0])
		}
	case "fromlonlat":
		q.shape.Center, ok = pointArg(c, rest)
	case "byradius":
		ok = radiusArg(c, rest, &q.shape)
	case "bybox":
		ok = boxArg(c, rest, &q.shape)
	}
	if from {
		q.center = opt
	} else {
		q.area = opt
	}
	return words, ok
}

// complete reports whether the options are consistent, and replies with an error if not.
func (q *geoQuery) complete(c *client.Conn) bool {
	switch name := cstr.String(c.Argv[0]); {
	case q.store != nil && (q.withDist || q.withHash || q.withCoord):
		who := "STORE option in GEORADIUS"
		if q.search {
			who = "GEOSEARCHSTORE"
		}
		c.Err("ERR " + who + " is not compatible with WITHDIST, WITHHASH and WITHCOORD options")
	case q.search && q.center == "":
		c.Err("ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for " + name)
	case q.search && q.area == "":
		c.Err("ERR exactly one of BYRADIUS and BYBOX can be specified for " + name)
	case q.any && q.count == 0:
		c.Err("ERR the ANY argument requires COUNT argument")
	default:
		return true
	}
	return false
}

// findPlaces mirrors the rest of geo.c:georadiusGeneric.
func (ks *Keyspace) findPlaces(c *client.Conn, z *store.ZSet, q geoQuery) {
	if !q.options(c, z) || !q.complete(c) {
		return
	}
	var found []place
	if z != nil {
		most := 0
		if q.any {
			most = int(q.count)
		}
		found = placesIn(z, &q.shape, most)
	}
	if q.count > 0 && q.order == 0 && !q.any {
		q.order = 1
	}
	if q.order != 0 || q.withDist || q.distances {
		for i := range found {
			found[i].distance = geo.Distance(q.shape.Center, found[i].at)
		}
	}
	n := len(found)
	if q.count > 0 {
		n = int(min(int64(n), q.count))
	}
	if q.order != 0 {
		nearer := func(a, b place) int { return q.order * cmp.Compare(a.distance, b.distance) }
		if n == len(found) {
			slices.SortStableFunc(found, nearer)
		} else {
			sortWindow(found, nearer, 0, n-1)
		}
	}
	if found = found[:n]; q.store != nil {
		ks.storePlaces(c, found, q)
		return
	}
	c.Array(n)
	extras := cstr.BoolInt(q.withDist) + cstr.BoolInt(q.withHash) + cstr.BoolInt(q.withCoord)
	for _, p := range found {
		if extras > 0 {
			c.Array(1 + extras)
		}
		c.Text(p.member)
		if q.withDist {
			replyDistance(c, p.distance/q.shape.Unit)
		}
		if q.withHash {
			c.Int(int64(p.score))
		}
		if q.withCoord {
			replyPoint(c, p.at)
		}
	}
}

// storePlaces stores the results as a sorted set.
func (ks *Keyspace) storePlaces(c *client.Conn, found []place, q geoQuery) {
	z := store.NewLarge()
	for _, p := range found {
		if q.distances {
			p.score = p.distance / q.shape.Unit
		}
		z.Set([]byte(p.member), p.score)
	}
	eventName := "georadiusstore"
	if q.search {
		eventName = "geosearchstore"
	}
	ks.storeZSet(c, q.store, z.Undecided(), eventName)
	ks.propagation.AddChanges(max(len(found)-1, 0))
}
