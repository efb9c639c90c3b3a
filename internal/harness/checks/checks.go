// Package checks says which checks a baseline of each format predates. Its entries cannot accept what those find, so a run leaves them out.
// Cases have their own mark, the header "since".
package checks

// Set holds checks.
type Set uint32

// These are the checks that came after the first baselines.
const (
	// Debug is the probe for DEBUG. Without it, the cases that need DEBUG run on a server that lacks it.
	Debug Set = 1 << iota
	// Snapshots compares the state at the end of each case.
	Snapshots
	// NativeConf gives each server the form of nodes.conf that it writes itself.
	NativeConf
	// Strict takes a fact, a directive or a reply that only the target lacks for a difference.
	Strict
	// FuzzFacts has the snapshots at the end of the fuzzers' episodes, and the long histories.
	FuzzFacts
	// Fields compares what the steps of two builds filter out of their replies.
	Fields
	// Counts compares what a case adds to the counters of two builds.
	Counts
	// Leaks ends the servers of a sanitizer build cleanly, so that they report their leaks.
	Leaks
	// Inputs gives two builds the cases about TLS.
	Inputs
	// Swarm is the swarm phase of a complete run of two builds.
	Swarm
	// UsedState starts sheets for two builds on a server that has been in use.
	UsedState
	// SwarmAnswers compares what two builds answer in the episodes of the swarm.
	SwarmAnswers
	// Packets is the phase of a complete run of two builds that has the unsafe cases and the packets of fuzz bus.
	Packets
	// Storms are the schedules of fuzz cluster in virtual time and with new addresses, and its check applies.
	Storms
	// PacketMatrix is the packet matrix in fuzz bus. In a run, its sheets have the header "since".
	PacketMatrix
	// ShortWaits limits the waits of the target by the time that the reference needs, and not only by what their steps allow.
	ShortWaits
	// AllInvariants goes on to the next invariant of a node after one that is known to be broken.
	AllInvariants
	// WrongInputs has the wrong counts that two builds get in the recorded sheets, the trial of unsafe rows on the reference, and the
	// damaged payloads of a swarm without a reference.
	WrongInputs
	// NewCommands are the commands and options of the reference that Redis 8.6 lacks, in fuzz commands.
	NewCommands
	// IPAddresses are the schedules of fuzz cluster in which nodes come back with other IP addresses.
	IPAddresses
)

// OfTwoBuilds are the checks that only two builds get.
const OfTwoBuilds = Fields | Counts | Inputs | Swarm | UsedState | SwarmAnswers | Packets | WrongInputs

// added has the checks that came with each format. Files without a format line are of format 1, or older.
var added = []Set{
	1: Debug,
	2: Snapshots,
	3: NativeConf | Strict | FuzzFacts,
	4: Fields,
	5: Counts | Leaks | Inputs | Swarm,
	6: UsedState,
	7: SwarmAnswers,
	8: Packets | Storms | ShortWaits,
	9: PacketMatrix | AllInvariants | WrongInputs | NewCommands | IPAddresses,
}

// After returns the checks that came after a format.
func After(format int) (s Set) {
	for _, checks := range added[min(format+1, len(added)):] {
		s |= checks
	}
	return s
}

// Has reports whether a check is in the set.
func (s Set) Has(check Set) bool { return s&check != 0 }
