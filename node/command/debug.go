package command

import (
	"math"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/datacmd"
)

// debugState is what DEBUG has changed in the engine.
type debugState struct {
	noCron            bool  // PAUSE-CRON
	noActiveExpire    bool  // SET-ACTIVE-EXPIRE 0
	allowAllInScripts bool  // SET-DISABLE-DENY-SCRIPTS
	assertSizes       bool  // KEYSIZES-HIST-ASSERT
	dropFilter        int   // the packet type of DROP-CLUSTER-PACKET-FILTER, or -1
	aofDelay          int64 // AOF-FLUSH-SLEEP, in microseconds
	leaked            [][]byte
}

// debugCommand is a subcommand of DEBUG. The bounds count the arguments after its name.
type debugCommand struct {
	minArgs, maxArgs int
	run              handler
}

const anyArgs = math.MaxInt

// debugCommands are the subcommands that the node executes.
var debugCommands = map[string]debugCommand{
	"allocsize-slots-assert":       {1, 1, debugAllocSizeAssert},
	"aof-flush-sleep":              {1, 1, debugSet(func(e *Engine, v float64) { e.debug.aofDelay = int64(min(v, math.MaxInt32)) })},
	"asm-failpoint":                {2, 2, debugFailPoint},
	"asm-trim-method":              {1, anyArgs, debugTrimMethod},
	"assert":                       {0, 0, debugPanic},
	"change-repl-id":               {0, 0, debugChangeReplID},
	"clusterlink":                  {3, 3, (*Engine).debugKillLink},
	"config-rewrite-force-all":     {0, 0, debugRewriteAll},
	"dict-resizing":                {1, 1, debugFixed(true, "hash tables cannot be kept from resizing")},
	"digest":                       {0, 0, debugKeys((*datacmd.Keyspace).DebugDigest)},
	"digest-value":                 {0, anyArgs, debugKeys((*datacmd.Keyspace).DebugDigestValue)},
	"drop-cluster-packet-filter":   {1, 1, debugDropFilter},
	"error":                        {1, 1, func(_ *Engine, c *client.Conn) { c.Err(table.NoNewlines(string(c.Argv[2]))) }},
	"help":                         {0, 0, func(_ *Engine, c *client.Conn) { c.Lines(table.Help("debug")) }},
	"htstats":                      {1, anyArgs, debugKeys((*datacmd.Keyspace).DebugTables)},
	"internal_secret":              {0, 0, debugSecret},
	"keysizes-hist-assert":         {1, 1, debugKeySizesAssert},
	"leak":                         {1, 1, debugLeak},
	"loadaof":                      {0, anyArgs, (*Engine).debugLoadAOF},
	"log":                          {1, 1, debugLog},
	"mark-internal-client":         {0, 1, debugMarkInternal},
	"object":                       {1, 1, debugKeys((*datacmd.Keyspace).DebugObject)},
	"oom":                          {0, 0, debugPanic},
	"panic":                        {0, 0, debugPanic},
	"pause-cron":                   {1, 1, debugSet(func(e *Engine, v float64) { e.debug.noCron = v != 0 })},
	"populate":                     {1, 3, debugKeys((*datacmd.Keyspace).DebugPopulate)},
	"protocol":                     {1, 1, func(_ *Engine, c *client.Conn) { debugProtocol(c) }},
	"quicklist-packed-threshold":   {1, 1, debugPackedThreshold},
	"reload":                       {0, anyArgs, (*Engine).debugReload},
	"repl-pause":                   {1, 1, (*Engine).debugReplPause},
	"replicate":                    {1, anyArgs, debugReplicate},
	"reply-copy-avoidance":         {1, 1, debugFixed(false, "replies are always copied")},
	"replybuffer":                  {2, 2, (*Engine).debugReplyBuffer},
	"script":                       {1, 1, debugScript},
	"sdslen":                       {1, 1, debugKeys((*datacmd.Keyspace).DebugString)},
	"segfault":                     {0, 0, debugPanic},
	"set-active-expire":            {1, 1, debugSet(func(e *Engine, v float64) { e.debug.noActiveExpire = v == 0 })},
	"set-allow-access-expired":     {1, 1, debugSet(func(e *Engine, v float64) { e.DB.ShowExpired = v != 0 })},
	"set-disable-deny-scripts":     {1, 1, debugSet(func(e *Engine, v float64) { e.debug.allowAllInScripts = v != 0 })},
	"set-skip-checksum-validation": {1, 1, debugSet(func(e *Engine, v float64) { e.keys.SkipChecksum = v != 0 })},
	"sleep":                        {1, 1, debugSet(func(e *Engine, seconds float64) { e.host.Sleep(int64(seconds * 1e6)) })},
	"stringmatch-test":             {0, 0, (*Engine).debugStringMatch},
}

// debug mirrors debug.c:debugCommand.
func debug(e *Engine, c *client.Conn) {
	name, args := table.Option(c.Argv[1]), len(c.Argv)-2
	switch sub, executed := debugCommands[name]; {
	case executed && sub.minArgs <= args && args <= sub.maxArgs:
		sub.run(e, c)
	case !executed && debugKnown(name):
		c.Err("ERR slotnode does not execute 'debug|" + name + "'")
	default:
		c.SubcommandSyntaxError()
	}
}

// debugSet returns a subcommand that takes one number and replies OK.
func debugSet(set func(e *Engine, value float64)) handler {
	return func(e *Engine, c *client.Conn) {
		set(e, cstr.Atof(c.Argv[2]))
		c.OK()
	}
}

// debugKeys returns a subcommand that needs only the keyspace.
func debugKeys(run func(*datacmd.Keyspace, *client.Conn)) handler {
	return func(e *Engine, c *client.Conn) { run(e.keys, c) }
}

// debugFixed returns an on/off subcommand for which the node supports only one setting.
func debugFixed(on bool, reason string) handler {
	return func(_ *Engine, c *client.Conn) { okIf(c, (cstr.Atof(c.Argv[2]) != 0) == on, reason) }
}

// debugKnown reports whether DEBUG HELP lists a subcommand.
func debugKnown(sub string) bool {
	for _, l := range table.Help("debug") {
		if w, _, _ := strings.Cut(l, " "); w != "" && table.IsOption([]byte(w), sub) {
			return true
		}
	}
	return false
}

// okIf replies OK if the node already behaves as the DEBUG subcommand asks, and otherwise an error with the reason.
func okIf(c *client.Conn, already bool, reason string) {
	if already {
		c.OK()
	} else {
		c.Err("ERR slotnode does not execute 'debug|" + table.Option(c.Argv[1]) + "': " + reason)
	}
}
