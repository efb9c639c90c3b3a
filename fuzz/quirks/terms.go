package quirks

// Doc documents one form of term.
type Doc struct {
	Form    string // "rule=NAME,..."
	Holds   string // when it holds, as a clause
	Example string // a term of this form
}

// Docs lists every form of term. A line joins terms with " & "; all of them must hold.
func Docs() []Doc { return docs }

var docs = []Doc{
	{"type=NAME,...", "the packet has one of these types", "type=PING,PONG"},
	{
		"rule=NAME,...", "the packet breaks one of these [rules](rules.md); `none` is a well-formed packet, `read` one that Redis reads as if it were well formed, because it does not check for the defect or finds zeros past the end", "rule=none",
	},
	{"valkeyrule=NAME", "the packet breaks this [rule](rules.md#valkey) as Valkey reads it", "valkeyrule=ext-text-unterminated"},
	{"flag=NAME", "the sender sets this flag for itself", "flag=slave"},
	{
		"FIELD=N", "a number in the header is N; also `FIELD>=N` and `FIELD<=N`. Fields: `count`, `extcount`, `currentEpoch`, `configEpoch`, `offset`, `port`, `cport`", "extcount>=1",
	},
	{
		"sender=WHO,...", "the sender is `known` or `unknown` to the receiver, the receiver it`self`, or `malformed`: not a node id",
		"sender=known",
	},
	{
		"replicaof=WHO", "the sender names as its master the `sender` itself, the receiver it`self`, a `known` or `unknown` node, or a `follower`: a node whose chain of masters leads back to the sender", "replicaof=known",
	},
	{"masterless", "the sender names no master, so it claims to be one", "masterless"},
	{"stale", "its config epoch is lower than the one the receiver knows for the sender", "stale"},
	{"newer", "its config epoch is higher than the one the receiver knows for the sender", "newer"},
	{
		"claims", "it claims slots for a known node that the receiver does not replicate, at a higher config epoch than that of the receiver's master", "claims",
	},
	{"update=WHO,...", "it is an UPDATE about the `sender`, the receiver it`self`, or a `known` or `unknown` node", "update=known"},
	{"moduletype=N", "it is a MODULE packet of this type", "moduletype=255"},
	{"followed", "the receiver is a replica of the sender", "followed"},
	{"follows", "the receiver is a replica", "follows"},
	{"orphaned", "the receiver is a replica and does not know its master", "orphaned"},
	{"unmet", "the receiver is a replica of a node that is still in handshake", "unmet"},
	{"slotted", "the receiver owns slots", "slotted"},
	{"replica", "the receiver considers the sender a replica", "replica"},
	{"roleless", "the receiver considers the sender neither a master nor a replica", "roleless"},
	{"failing", "the receiver has marked the sender as PFAIL or FAIL", "failing"},
	{"dialled", "it is sent on a link that the receiver opened", "dialled"},
	{"handshake", "it is sent on a link that the receiver opened to a node in handshake", "handshake"},
	{"subscribed", "a client of the receiver has subscribed to a channel", "subscribed"},
	{
		"ip(has=KIND,...)", "the address that the sender announces contains a `blank`, `newline`, `control` character, `separator` or `at` sign", "ip(has=blank,newline)",
	},
	{
		"gossip(...)", "one gossip entry meets all of the conditions in the parentheses: `about=WHO,...` (as above, or `failing`), `flag=NAME`, `noflag=NAME`, and `has=KIND,...` for its address", "gossip(about=unknown noflag=noaddr)",
	},
	{
		"ext(...)", "one extension meets all of the conditions in the parentheses: `type=NAME,...` (a name or a number), `about=WHO` for the id in it, `has=KIND,...` for its text (`blank`, `newline`, `control`, `separator`, `reserved`), `has=short` or `has=malformed` for its id, `has=open` (no terminating NUL), `has=cut` (shorter than its type)", "ext(type=hostname has=blank)",
	},
}
