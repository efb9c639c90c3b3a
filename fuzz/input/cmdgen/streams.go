package cmdgen

// streamUses are the arguments of stream commands whose names mean something else in other commands.
var streamUses = map[string]use{
	"id": useStreamID, "stream-id": useStreamID, "last-id": useStreamID, "lastid": useStreamID, "max-deleted-id": useStreamID,
	"start": useStreamID, "end": useStreamID, "threshold": useStreamID,
	"group": useMember, "consumer": useMember, "pid": useMember, "iid": useMember, "min-idle-time": useIdle,
	"duration": useIndex, "maxsize": useIndex, "entriesread": useIndex, "entries-added": useIndex,
}

var (
	// streamIDs are few, so that commands often name the same entry. Most streams end below the highest.
	streamIDs = Texts("1-1", "1-2", "2-0", "2", "3-1", "5-0", "5-1", "5-2", "7-3", "9", "0", "0-0", "-", "+", "$", ">", "(1-1", "(5", "(-",
		"9-*", "x", "1-x", "-1", "01", "18446744073709551615-18446744073709551615",
		"(18446744073709551615-18446744073709551615", "99999999999999999999-1")
	// autoIDs replace "*", which would give each side another timestamp.
	autoIDs = Texts("1-*", "2-*", "5-*", "5-*", "7-*", "7-*", "7-*", "9-*", "9-*")
	members = Texts("g", "g", "g", "h", "c1", "c2", "", "nosuch")
	// idles are zero, invalid, or longer than any episode.
	idles = Texts("0", "0", "0", "1000000000", "-1", "x", "9223372036854775807")
)

// prime gives a stream in the chosen slot a consumer group with pending entries, which random commands rarely do.
func (g *Generator) prime(w *Window) {
	if !g.runs(g.id("xreadgroup")) || !g.runs(g.id("xgroup|create")) {
		return
	}
	key := string(pick(g.r, g.f.main.Keys[FamStream]))
	oneOf := func(words ...string) string { return pick(g.r, words) }
	g.add(w, "XGROUP CREATE", Texts(key, "g", oneOf("0", "5-1", "$"), "MKSTREAM")...)
	for range 1 + g.r.IntN(3) {
		g.add(w, "XADD", Texts(key, string(pick(g.r, autoIDs)), "f1", "v", oneOf("f1", "f2", "1"), "w")...)
	}
	g.add(w, "XREADGROUP GROUP g", Texts(oneOf("c1", "c2"), "COUNT", oneOf("1", "2", "0"), "STREAMS", key, ">")...)
}
