package command

import (
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/acl"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/replication"
	"github.com/slotdiff/slotdiff/node/internal/scripting"
	"github.com/slotdiff/slotdiff/node/script"
	"github.com/slotdiff/slotdiff/slot"
)

// luaState is the state that persists between scripts.
type luaState struct {
	running *scriptRun    // nil between scripts
	random  script.Random // shared by scripts and functions

	// Scripts run one at a time, so they all use this memory.
	run    scriptRun
	client client.Conn
}

// scriptRun is one execution of a script. It implements script.Host.
type scriptRun struct {
	e        *Engine
	outer    *client.Conn // the client that called the script
	inner    *client.Conn // the client that runs the script's commands
	readOnly bool
	slot     int // the slot of the keys accessed so far, or -1
	oneSlot  bool
	dirty    bool
	allowOOM bool
	watch    scriptWatch

	noLog, noReplicas bool // redis.set_repl sets these
}

// runScript mirrors script.c:scriptPrepareForRun and eval.c:evalGenericCommand.
func (e *Engine) runScript(c *client.Conn, s *scripting.Script, numKeys int) {
	if e.lua.running != nil { // DEBUG SET-DISABLE-DENY-SCRIPTS lets a script get here
		c.Err("ERR A script cannot run another script")
		return
	}
	ro := strings.HasSuffix(c.Cmd.Name, "_ro")
	if text := e.refusesScript(s, ro); text != "" && !c.MustObey() {
		c.Err(text)
		return
	}
	e.scripts.Touch(s)
	args := c.Argv[3:]
	r, inner := &e.lua.run, &e.lua.client
	*inner = client.Conn{
		Slot: client.NoSlot, Out: inner.Out, KeyBuf: inner.KeyBuf, RouteKeys: inner.RouteKeys,
		ID: c.ID, Peer: c.Peer, Local: c.Local, Authenticated: true, User: c.User,
		Flags: client.DenyBlocking | client.InScript | c.Flags&(client.ReadOnly|client.Asking),
	}
	*r = scriptRun{
		e: e, slot: c.Slot,
		readOnly: ro || s.Shebang && s.NoWrites,
		oneSlot:  s.Shebang && !s.AllowCrossSlot,
		allowOOM: s.Shebang && s.AllowOOM,
		outer:    c,
		inner:    inner,
	}
	if numKeys > 0 {
		r.slot = int(slot.Of(args[0]))
	}
	argv, cmd := c.Argv, c.Cmd
	r.watch = scriptWatch{name: s.SHA, function: c.Cmd.Name == "fcall" || c.Cmd.Name == "fcall_ro", since: e.env.Gauges.Micros()}
	e.lua.running = r
	defer r.end()
	reply := s.Program.Run(script.Input{
		Name: s.SHA, Keys: args[:numKeys], Args: args[numKeys:], Protocol: c.Proto, Random: &e.lua.random, Transient: true,
	}, r)
	c.Argv, c.Cmd = argv, cmd
	c.Out = append(c.Out, reply.Bytes...)
	if reply.Counted {
		c.Flags |= client.ErrorCounted
	}
	e.countNested(cmd, reply.Nested)
}

// end releases references and buffers that may be large.
func (r *scriptRun) end() {
	const small = 16 << 10
	c := r.inner
	r.e.lua.running, r.outer, c.Argv = nil, nil, nil
	clear(c.RouteKeys[:cap(c.RouteKeys)])
	if cap(c.Out) > small || cap(c.KeyBuf) > small/64 {
		*c = client.Conn{}
	}
}

// countNested counts the errors nested in a script's reply. Each error from a command counts as a failed call; all others together count as
// one. Mirrors networking.c:afterErrorReply and server.c:incrCommandStatsOnError.
func (e *Engine) countNested(cmd *table.Command, errors []script.Reply) {
	own := false
	for _, nested := range errors {
		if nested.Counted {
			e.stats.Of(cmd).Failed++
		} else {
			e.stats.CountError(nested.Bytes)
			own = true
		}
	}
	if own {
		e.stats.Of(cmd).Failed++
	}
}

const scriptsBlocked = "but it's currently unable to persist to disk. Writable scripts are blocked. Use 'no-writes' flag for read only scripts."

// refusesScript returns the error text if a script may not start, or "". A script without a shebang is checked command by command instead.
func (e *Engine) refusesScript(s *scripting.Script, ro bool) string {
	replica := e.upstream.Following() != nil
	stale := e.upstream.RefusesStale()
	switch {
	case !s.Shebang && stale:
		return "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'."
	case !s.Shebang:
		return ""
	case s.NoCluster && !e.env.Standalone:
		return "ERR Can not run script on cluster, 'no-cluster' flag is set."
	case stale && !s.AllowStale:
		return "MASTERDOWN Link with MASTER is down, replica-serve-stale-data is set to 'no' and 'allow-stale' flag is not set on the script."
	case s.NoWrites:
		return ""
	case replica && e.settings.ReplicaReadOnly:
		return "READONLY Can not run script with write flag on readonly replica"
	case e.persistence.diskRefuses() == saveFailedText:
		return "MISCONF Redis is configured to save RDB snapshots, " + scriptsBlocked
	case e.persistence.aofError != "":
		return "MISCONF Redis is configured to persist data to AOF, " + scriptsBlocked + " AOF error: " + e.persistence.aofError
	case ro:
		return "ERR Can not execute a script with write flag using *_ro command."
	case e.downstream.TooFew():
		return replication.TooFewReplicas
	case e.oom && !s.AllowOOM:
		return "OOM allow-oom flag is not set on the script, can not run it when used memory > 'maxmemory'"
	}
	return ""
}

// Legacy implements script.LegacyHost.
func (r *scriptRun) Legacy() bool { return r.e.settings.LuaEnableDeprecatedAPI }

// ScriptMemory implements script.MemoryHost. The other half is for garbage and for everything else.
func (r *scriptRun) ScriptMemory() uint64 {
	_, machine := r.e.env.Gauges.Memory()
	return uint64(machine / 2)
}

// SetRepl implements script.ReplHost.
func (r *scriptRun) SetRepl(log, replicas bool) { r.noLog, r.noReplicas = !log, !replicas }

// Call implements script.Host. Mirrors script.c:scriptCall.
func (r *scriptRun) Call(argv [][]byte, protocol int) (reply []byte, refused string) {
	e, c := r.e, r.inner
	cmd := r.e.env.Command(argv)
	c.Cmd, c.Argv, c.Proto = cmd, argv, protocol
	if refused = r.refuses(cmd, argv); refused != "" {
		line := refused
		if line[0] != '-' {
			line = "-ERR " + line
		}
		e.stats.CountError(append([]byte(line), '\r'))
		if cmd != nil {
			e.stats.Of(cmd).Rejected++
		}
		return nil, refused
	}
	c.Out = c.Out[:0]
	// A script's commands count toward the slots of their own keys, and the script itself toward none if it may use several.
	r.outer.Slot, c.Slot = client.NoSlot, client.NoSlot
	if !r.oneSlot {
		r.outer.CPUSlot = client.NoSlot
	}
	e.stats.Slots.Assign(c)
	e.propagation.SkipAOF, e.propagation.SkipReplicas = r.noLog, r.noReplicas
	e.call(c)
	e.propagation.SkipAOF, e.propagation.SkipReplicas = false, false
	if r.oneSlot {
		r.outer.Slot = c.Slot
	}
	return c.Out, ""
}

func (r *scriptRun) refuses(cmd *table.Command, argv [][]byte) string {
	e, c := r.e, r.inner
	switch {
	case cmd == nil:
		return "Unknown Redis command called from script"
	case !cmd.ArityOK(len(argv)):
		return "Wrong number of args calling Redis command from script"
	case cmd.Has(table.NoScript) && !e.debug.allowAllInScripts:
		return "This Redis command is not allowed from script"
	case c.MustObey(): // Redis before 7 logs and replicates whole scripts
		r.dirty = true
		return ""
	case e.upstream.RefusesStale() && !cmd.Has(table.Stale):
		return "Can not execute the command on a stale replica"
	}
	if text := e.users.Check(c, "lua"); text != "" {
		return "ACL failure in script: " + text
	}
	if r.readOnly && cmd.Flags&(table.Write|table.MayReplicate) != 0 {
		return "Write commands are not allowed from read-only scripts."
	}
	if cmd.Has(table.Write) && !r.dirty {
		if text := e.roleRefuses(c, cmd, cmd.Flags); text != "" {
			return "-" + text
		}
	}
	if e.oom && !r.dirty && !r.allowOOM && cmd.Has(table.DenyOOM) {
		return "-" + oomText
	}
	r.dirty = r.dirty || cmd.Has(table.Write)
	return r.misrouted(cmd)
}

// misrouted mirrors script.c:scriptVerifyClusterState.
func (r *scriptRun) misrouted(cmd *table.Command) string {
	c := r.inner
	if !cmd.Routed() || r.e.env.Standalone {
		return ""
	}
	c.KeyBuf = cmd.ScriptKeys(c.Argv, c.KeyBuf)
	route := r.e.route(c, cmd, cmd.Flags, c.KeyBuf)
	switch route.Kind {
	case cluster.RouteServe:
	case cluster.RouteDownRO:
		return "Script attempted to execute a write command while the cluster is down and readonly"
	case cluster.RouteDown:
		return "Script attempted to execute a command while the cluster is down"
	case cluster.RouteCrossSlot:
		return "Command '" + cmd.Name + "' in script attempted to access keys that don't hash to the same slot"
	case cluster.RouteTryAgain:
		return "Unable to execute command '" + cmd.Name + "' in script because undeclared keys were accessed during rehashing of the slot"
	case cluster.RouteUnbound:
		return "Script attempted to access a slot not served"
	default:
		return "Script attempted to access a non local key in a cluster node"
	}
	if route.Slot < 0 || !r.oneSlot {
		return ""
	}
	if r.slot < 0 {
		r.slot = route.Slot
	}
	if r.slot != route.Slot {
		return "Script attempted to access keys that do not hash to the same slot"
	}
	return ""
}

// MayCall implements script.Host. Mirrors script_lua.c:luaRedisAclCheckCmdPermissionsCommand.
func (r *scriptRun) MayCall(argv [][]byte) (ok bool, wrong string) {
	cmd := r.e.env.Command(argv)
	switch {
	case cmd == nil:
		return false, "Invalid command passed to redis.acl_check_cmd()"
	case !cmd.ArityOK(len(argv)):
		return false, "Wrong number of args for redis.acl_check_cmd()"
	}
	why, _ := r.inner.User.Check(cmd, argv)
	return why == acl.Allowed, ""
}

// Log implements script.Host.
func (r *scriptRun) Log(level int, text string) {
	r.e.host.Log([...]cluster.Level{cluster.LevelDebug, cluster.LevelVerbose, cluster.LevelNotice, cluster.LevelWarning}[level], text)
}

// Clock implements script.Host.
func (r *scriptRun) Clock() float64 {
	return float64((r.e.clock.NowMicros+r.e.env.Gauges.Micros()-r.watch.since)%1e9) / 1e6
}
