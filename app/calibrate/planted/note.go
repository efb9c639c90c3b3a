package planted

// TapeEnv names the directory in which a process records the inputs of its cores. With ReplayEnv, a process replays such tapes instead of
// being a node. See package tape.
const (
	TapeEnv   = "SLOTNODE_TAPES"
	ReplayEnv = "SLOTNODE_PLAY"
)

// Start receives the configuration of each new core, and may change it. It may be nil.
var Start func(cfg any)

// Note passes a call to the core's random source, if that is a recorder.
func Note(random, call any, now int64) {
	if r, ok := random.(interface{ Note(call any, now int64) }); ok {
		r.Note(call, now)
	}
}
