package datacmd

import (
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
)

// Commands returns the handlers of this package, by full command name.
func Commands() map[string]func(*Keyspace, *client.Conn) {
	return map[string]handler{
		"del":             del,
		"unlink":          del,
		"exists":          quietly(exists),
		"touch":           exists,
		"type":            quietly(typeCmd),
		"keys":            keysCmd,
		"randomkey":       anyKeys(randomKey),
		"rename":          rename,
		"renamenx":        rename,
		"copy":            copyCmd,
		"object|encoding": object(objectEncoding),
		"object|refcount": object(objectRefcount),
		"object|idletime": object(objectIdleTime),
		"object|freq":     object(objectFreq),

		"expire":      func(ks *Keyspace, c *client.Conn) { expire(ks, c, ks.now(), 1000) },
		"pexpire":     func(ks *Keyspace, c *client.Conn) { expire(ks, c, ks.now(), 1) },
		"expireat":    func(ks *Keyspace, c *client.Conn) { expire(ks, c, 0, 1000) },
		"pexpireat":   func(ks *Keyspace, c *client.Conn) { expire(ks, c, 0, 1) },
		"ttl":         quietly(func(ks *Keyspace, c *client.Conn) { ttl(ks, c, true, true) }),
		"pttl":        quietly(func(ks *Keyspace, c *client.Conn) { ttl(ks, c, false, true) }),
		"expiretime":  quietly(func(ks *Keyspace, c *client.Conn) { ttl(ks, c, true, false) }),
		"pexpiretime": quietly(func(ks *Keyspace, c *client.Conn) { ttl(ks, c, false, false) }),
		"persist":     persist,

		"scan":  anyKeys(scan),
		"hscan": func(ks *Keyspace, c *client.Conn) { scanElements(ks, c, store.Hash) },
		"sscan": func(ks *Keyspace, c *client.Conn) { scanElements(ks, c, store.Set) },
		"zscan": func(ks *Keyspace, c *client.Conn) { scanElements(ks, c, store.SortedSet) },

		"sort":    func(ks *Keyspace, c *client.Conn) { sortCmd(ks, c, false) },
		"sort_ro": func(ks *Keyspace, c *client.Conn) { sortCmd(ks, c, true) },

		"dump":           dump,
		"restore":        restore,
		"restore-asking": restore,

		"get":         func(ks *Keyspace, c *client.Conn) { ks.replyString(c, c.Argv[1]) },
		"set":         set,
		"setnx":       setNX,
		"setex":       func(ks *Keyspace, c *client.Conn) { setWithTTL(ks, c, "ex") },
		"psetex":      func(ks *Keyspace, c *client.Conn) { setWithTTL(ks, c, "px") },
		"getset":      getSet,
		"getdel":      getDel,
		"getex":       getEx,
		"mget":        mget,
		"mset":        mset,
		"msetnx":      mset,
		"append":      appendCmd,
		"strlen":      length(store.String),
		"substr":      getRange,
		"getrange":    getRange,
		"setrange":    setRange,
		"incr":        func(ks *Keyspace, c *client.Conn) { ks.incr(c, 1) },
		"decr":        func(ks *Keyspace, c *client.Conn) { ks.incr(c, -1) },
		"incrby":      incrBy,
		"decrby":      decrBy,
		"incrbyfloat": incrByFloat,

		"digest": digestCmd,
		"delex":  delEx,
		"msetex": msetEx,

		"lcs": lcs,

		"setbit":   setBit,
		"getbit":   getBit,
		"bitcount": bitCount,

		"bitop":  bitOp,
		"bitpos": bitPos,

		"bitfield":    func(ks *Keyspace, c *client.Conn) { bitfield(ks, c, false) },
		"bitfield_ro": func(ks *Keyspace, c *client.Conn) { bitfield(ks, c, true) },

		"pfadd":      pfadd,
		"pfcount":    pfcount,
		"pfmerge":    pfmerge,
		"pfdebug":    pfdebug,
		"pfselftest": pfselftest,

		"lpush":  func(ks *Keyspace, c *client.Conn) { push(ks, c, true, true) },
		"rpush":  func(ks *Keyspace, c *client.Conn) { push(ks, c, false, true) },
		"lpushx": func(ks *Keyspace, c *client.Conn) { push(ks, c, true, false) },
		"rpushx": func(ks *Keyspace, c *client.Conn) { push(ks, c, false, false) },
		"lpop":   func(ks *Keyspace, c *client.Conn) { pop(ks, c, true) },
		"rpop":   func(ks *Keyspace, c *client.Conn) { pop(ks, c, false) },
		"llen":   length(store.List),
		"lmpop":  lmpop,
		"lrange": lrange,

		"lset":    lset,
		"linsert": linsert,
		"lrem":    lrem,
		"ltrim":   ltrim,
		"lpos":    lpos,
		"lindex":  lindex,

		"blpop":      func(ks *Keyspace, c *client.Conn) { blockingPop(ks, c, true) },
		"brpop":      func(ks *Keyspace, c *client.Conn) { blockingPop(ks, c, false) },
		"blmpop":     lmpop,
		"bzpopmin":   func(ks *Keyspace, c *client.Conn) { bzpop(ks, c, false) },
		"bzpopmax":   func(ks *Keyspace, c *client.Conn) { bzpop(ks, c, true) },
		"bzmpop":     zmpop,
		"rpoplpush":  func(ks *Keyspace, c *client.Conn) { ks.moveOrWait(c, false, true) },
		"brpoplpush": func(ks *Keyspace, c *client.Conn) { ks.moveOrWait(c, false, true) },
		"lmove":      lmove,
		"blmove":     lmove,

		"hset":         hset,
		"hmset":        hset,
		"hsetnx":       hsetNX,
		"hget":         hget,
		"hmget":        hmget,
		"hdel":         func(ks *Keyspace, c *client.Conn) { removeMembers(ks, c, store.Hash, event.Hash) },
		"hlen":         length(store.Hash),
		"hexists":      hexists,
		"hstrlen":      hstrlen,
		"hgetall":      func(ks *Keyspace, c *client.Conn) { hgetall(ks, c, true, true) },
		"hkeys":        func(ks *Keyspace, c *client.Conn) { hgetall(ks, c, true, false) },
		"hvals":        func(ks *Keyspace, c *client.Conn) { hgetall(ks, c, false, true) },
		"hincrby":      hincrBy,
		"hincrbyfloat": hincrByFloat,

		"hexpire":      func(ks *Keyspace, c *client.Conn) { hexpire(ks, c, ks.now(), 1000) },
		"hpexpire":     func(ks *Keyspace, c *client.Conn) { hexpire(ks, c, ks.now(), 1) },
		"hexpireat":    func(ks *Keyspace, c *client.Conn) { hexpire(ks, c, 0, 1000) },
		"hpexpireat":   func(ks *Keyspace, c *client.Conn) { hexpire(ks, c, 0, 1) },
		"httl":         func(ks *Keyspace, c *client.Conn) { httl(ks, c, ks.now(), true) },
		"hpttl":        func(ks *Keyspace, c *client.Conn) { httl(ks, c, ks.now(), false) },
		"hexpiretime":  func(ks *Keyspace, c *client.Conn) { httl(ks, c, 0, true) },
		"hpexpiretime": func(ks *Keyspace, c *client.Conn) { httl(ks, c, 0, false) },
		"hpersist":     hpersist,

		"hsetex":  hsetex,
		"hgetex":  hgetex,
		"hgetdel": hgetdel,

		"sadd":       sadd,
		"srem":       func(ks *Keyspace, c *client.Conn) { removeMembers(ks, c, store.Set, event.Set) },
		"scard":      length(store.Set),
		"sismember":  sismember,
		"smismember": smismember,
		"smembers":   smembers,
		"smove":      smove,
		"spop":       spop,

		"sinter":      func(ks *Keyspace, c *client.Conn) { combineSets(ks, c, c.Argv[1:], inter, nil) },
		"sunion":      func(ks *Keyspace, c *client.Conn) { combineSets(ks, c, c.Argv[1:], union, nil) },
		"sdiff":       func(ks *Keyspace, c *client.Conn) { combineSets(ks, c, c.Argv[1:], diff, nil) },
		"sinterstore": func(ks *Keyspace, c *client.Conn) { combineSets(ks, c, c.Argv[2:], inter, c.Argv[1]) },
		"sunionstore": func(ks *Keyspace, c *client.Conn) { combineSets(ks, c, c.Argv[2:], union, c.Argv[1]) },
		"sdiffstore":  func(ks *Keyspace, c *client.Conn) { combineSets(ks, c, c.Argv[2:], diff, c.Argv[1]) },
		"sintercard":  sinterCard,

		"srandmember": func(ks *Keyspace, c *client.Conn) { randomElements(ks, c, store.Set, "") },
		"hrandfield":  func(ks *Keyspace, c *client.Conn) { randomElements(ks, c, store.Hash, "withvalues") },
		"zrandmember": func(ks *Keyspace, c *client.Conn) { randomElements(ks, c, store.SortedSet, "withscores") },

		"zadd":     func(ks *Keyspace, c *client.Conn) { zadd(ks, c, false) },
		"zincrby":  func(ks *Keyspace, c *client.Conn) { zadd(ks, c, true) },
		"zscore":   zscore,
		"zmscore":  zmscore,
		"zcard":    length(store.SortedSet),
		"zrem":     func(ks *Keyspace, c *client.Conn) { removeMembers(ks, c, store.SortedSet, event.ZSet) },
		"zrank":    func(ks *Keyspace, c *client.Conn) { zrank(ks, c, false) },
		"zrevrank": func(ks *Keyspace, c *client.Conn) { zrank(ks, c, true) },
		"zpopmin":  func(ks *Keyspace, c *client.Conn) { zpop(ks, c, false) },
		"zpopmax":  func(ks *Keyspace, c *client.Conn) { zpop(ks, c, true) },
		"zmpop":    zmpop,

		"zrange":           func(ks *Keyspace, c *client.Conn) { zrange(ks, c, 1, false, byAuto, false, false) },
		"zrangestore":      func(ks *Keyspace, c *client.Conn) { zrange(ks, c, 2, true, byAuto, false, false) },
		"zrevrange":        zrangeBy(byRank, true),
		"zrangebyscore":    zrangeBy(byScore, false),
		"zrevrangebyscore": zrangeBy(byScore, true),
		"zrangebylex":      zrangeBy(byLex, false),
		"zrevrangebylex":   zrangeBy(byLex, true),
		"zcount":           func(ks *Keyspace, c *client.Conn) { zcount(ks, c, byScore) },
		"zlexcount":        func(ks *Keyspace, c *client.Conn) { zcount(ks, c, byLex) },
		"zremrangebyrank":  func(ks *Keyspace, c *client.Conn) { zremRange(ks, c, byRank) },
		"zremrangebyscore": func(ks *Keyspace, c *client.Conn) { zremRange(ks, c, byScore) },
		"zremrangebylex":   func(ks *Keyspace, c *client.Conn) { zremRange(ks, c, byLex) },

		"zunion":      func(ks *Keyspace, c *client.Conn) { zcombine(ks, c, union, false, false) },
		"zinter":      func(ks *Keyspace, c *client.Conn) { zcombine(ks, c, inter, false, false) },
		"zdiff":       func(ks *Keyspace, c *client.Conn) { zcombine(ks, c, diff, false, false) },
		"zunionstore": func(ks *Keyspace, c *client.Conn) { zcombine(ks, c, union, true, false) },
		"zinterstore": func(ks *Keyspace, c *client.Conn) { zcombine(ks, c, inter, true, false) },
		"zdiffstore":  func(ks *Keyspace, c *client.Conn) { zcombine(ks, c, diff, true, false) },
		"zintercard":  func(ks *Keyspace, c *client.Conn) { zcombine(ks, c, inter, false, true) },

		"geoadd":  geoAdd,
		"geopos":  geoPos,
		"geohash": geoHash,
		"geodist": geoDist,

		"geosearch": func(ks *Keyspace, c *client.Conn) {
			ks.searchPlaces(c, geoQuery{key: c.Argv[1], rest: c.Argv[2:], search: true})
		},
		"geosearchstore": func(ks *Keyspace, c *client.Conn) {
			ks.searchPlaces(c, geoQuery{key: c.Argv[2], rest: c.Argv[3:], search: true, store: c.Argv[1]})
		},
		"georadius":            func(ks *Keyspace, c *client.Conn) { ks.geoRadius(c, false, true) },
		"georadius_ro":         func(ks *Keyspace, c *client.Conn) { ks.geoRadius(c, false, false) },
		"georadiusbymember":    func(ks *Keyspace, c *client.Conn) { ks.geoRadius(c, true, true) },
		"georadiusbymember_ro": func(ks *Keyspace, c *client.Conn) { ks.geoRadius(c, true, false) },

		"xlen":      length(store.Stream),
		"xrange":    func(ks *Keyspace, c *client.Conn) { xrange(ks, c, c.Argv[2], c.Argv[3], false) },
		"xrevrange": func(ks *Keyspace, c *client.Conn) { xrange(ks, c, c.Argv[3], c.Argv[2], true) },

		"xadd":  xadd,
		"xtrim": xtrim,

		"xclaim":     xclaim,
		"xautoclaim": xautoClaim,

		"xdel":    xdel,
		"xdelex":  xdelEx,
		"xackdel": xackDel,
		"xsetid":  xsetID,

		"xgroup|create":         xgroupCreate,
		"xgroup|setid":          xgroupSetID,
		"xgroup|destroy":        xgroupDestroy,
		"xgroup|createconsumer": xgroupCreateConsumer,
		"xgroup|delconsumer":    xgroupDelConsumer,
		"xack":                  xack,
		"xpending":              xpending,

		"xcfgset":     xcfgSet,
		"xidmprecord": xidmpRecord,

		"xinfo|stream":    xinfoStream,
		"xinfo|groups":    xinfoGroups,
		"xinfo|consumers": xinfoConsumers,

		"xread":      func(ks *Keyspace, c *client.Conn) { xread(ks, c, false) },
		"xreadgroup": func(ks *Keyspace, c *client.Conn) { xread(ks, c, true) },
	}
}
