package draw

// This file has the probabilities that shape an episode. An episode or an act picks one member of each list, so a repeated member is more likely, and
// a zero leaves a feature out. The comments give the reason for a value's size; the exact values are choices. Changing one changes the trace of a
// seed.

// The random sources of an episode and of a stint have their own streams, so that equal seeds do not tie them together.
const (
	episodeStream = 0x737761726d // "swarm"
	setupStream   = 0x7365747570 // "setup"
)

// These decide the set-up.
const (
	// usualSetupChance is high because those clusters are already running.
	usualSetupChance = 0.7
	// outOfTurnOneIn adds a trait outside its turn, so that traits are combined, which the rotation alone never does.
	outOfTurnOneIn = 8
	// largeOneIn keeps most unusual clusters small, because each stint starts new ones.
	largeOneIn = 4
)

// These are the traits of a set-up that are not directives.
const (
	withTLS        = "with TLS"
	withBothBuilds = "with both builds"
)

// rotation has the trait that each stint is sure to get, so that a short campaign sees them all.
var rotation = []string{"io-threads", "appendonly", withBothBuilds, "io-threads", "appendonly", withTLS}

// realTimeRotation replaces rotation if the other episodes run in virtual time.
var realTimeRotation = []string{"io-threads", withTLS}

// These decide an episode in virtual time.
const (
	// appendOnlyChance is high because the append-only file is a third copy of the data to check. startDirectiveChance applies to the other startup
	// directives.
	appendOnlyChance     = 0.4
	startDirectiveChance = 0.1
	// threeShardsChance and bothBuildsChance are low because six nodes cost more, and a mixed cluster lacks the new commands.
	threeShardsChance = 0.08
	bothBuildsChance  = 0.08
	// shortIOChance is low because one such episode cuts thousands of calls, and two builds must run it again if their answers differ.
	shortIOChance = 0.1
	// timersChance applies to episodes with an append-only file, which replays their expiry times after they have passed.
	timersChance = 0.4
	// earlyReturnChance leaves most elections undisturbed.
	earlyReturnChance = 0.25
	// pauseChance lets a few batches fall into one millisecond, as they do in real time.
	pauseChance = 0.25
	// lateLoadChance also leaves files whose keys have yet to expire.
	lateLoadChance = 0.5
	// virtualRestartCheckChance is higher than restartCheckChance because a restart in virtual time costs only a process start.
	virtualRestartCheckChance = 0.2
)

// These are in milliseconds. The long ones outlast the drawn expiry times and timeouts of 1, 2, 5 and 15 seconds, and ten seconds of pings.
var (
	pauses    = []int{1, 1, 2, 4}
	longWaits = []int{1100, 1100, 1100, 3100, 3100, 6100, 16000}
)

// These decide the course of an episode.
const (
	// reshapeChance is low because such an episode skips most checks, and its cluster cannot be reused.
	reshapeChance = 0.08
	// disruptChance and disruptedBatches are low because the episode does not know which node serves its keys after such an act.
	disruptChance    = 0.05
	disruptedBatches = 20
	// countChance leaves episodes without the counter, in which the hot slot can be empty.
	countChance = 0.5
	// keptGroupChance lets some acts work on the keys of the act before.
	keptGroupChance = 0.25
	// maxEventsWithRounds keeps an act with many kinds of event from taking longer.
	maxEventsWithRounds = 2
)

var (
	// actCounts and batchCounts spread the cost of the checks over many commands, and still leave a trace that can be reduced.
	actCounts   = []int{1, 2, 3, 4}
	batchCounts = []int{30, 60, 120}
	// roundsPerEvent sometimes repeats an event, so that it runs into the state left by its previous occurrence.
	roundsPerEvent = []int{1, 1, 3}
)

// These decide the commands of an act and their arguments.
const (
	// newCommandChance gives half of the acts a command that the build has changed. The rest test what its author may have overlooked.
	newCommandChance = 0.5
	// largeFamilyFactor is how many times larger a family must be to be preferred. A larger family has more bugs to find.
	largeFamilyFactor = 2
	// sharedKeysChance is low because most commands on a key of another type only get an error.
	sharedKeysChance = 0.1
	// actBytes bounds the large values and long calls, which the checks must read back from every node.
	actBytes = 700 << 10
)

var (
	// groupCounts and keyCounts are small, so that commands often operate on the same key.
	groupCounts = []int{1, 1, 2}
	keyCounts   = []int{1, 2, 2, 4}
	// dataShares range from a few commands of a type, which then repeat, to most of them.
	dataShares = []float64{0.15, 0.4, 0.8}
	// genericShares are low because DEL, RENAME and the like undo the work of the others.
	genericShares = []float64{0, 0.1, 0.25}
	// An act has few of the other families, and a larger share of each, because the commands of one family work together.
	sideFamilyShares  = []float64{0.1, 0.3}
	sideCommandShares = []float64{0.2, 0.5, 0.9}
	// reshapingShares mostly leave out any one command, such as the CLUSTER RESET that would undo the others.
	reshapingShares = []float64{0.15, 0.4}
	// sideCallChances always leave a good part of the calls to commands on keys.
	sideCallChances = []float64{0.1, 0.3, 0.6}
	// optionalChances range from plain calls to calls that combine many options.
	optionalChances = []float64{0.15, 0.4, 0.7}
	// oddChances and damagedChances are low because a call that is refused changes nothing.
	oddChances     = []float64{0, 0, 0.05, 0.25}
	damagedChances = []float64{0, 0, 0.02, 0.1}
	// largeChances leave half of the acts with small values, which keep their compact encodings.
	largeChances = []float64{0, 0, 0.03, 0.3}
	// repetitionLimits sometimes pass 128 and 512 members, where Redis changes encodings by default.
	repetitionLimits = []int{3, 3, 3, 20, 140, 600}
)

// These are the chances that an act has a form of request. Each is below a half, so that a form is often tried without the others.
const (
	transactionChance = 0.45
	scriptChance      = 0.35
	tornChance        = 0.2
	bulkChance        = 0.25
	inlineChance      = 0.1
)

var (
	// clientCounts begin at two, so that one client can wake another.
	clientCounts = []int{2, 3, 5, 8}
	// modeShares are low because a client that subscribes executes few other commands.
	modeShares = []float64{0, 0.1, 0.25}
	// pipelineDepths reach beyond the 16 commands that servers parse or prefetch together by default.
	pipelineDepths = []int{2, 6, 16, 30}
)

// directiveShares are low because a server has hundreds, and a reduction has to remove all but a few.
var directiveShares = []float64{0, 0.04, 0.12, 0.25}

// These add directives to that share.
const (
	// eventDirectivesChance lets each event also happen under the defaults.
	eventDirectivesChance = 0.5
	// relatedDirectiveChance is high because such directives often have an effect only together.
	relatedDirectiveChance = 0.6
	// newDirectiveChance favors what a build has changed, and still tries its default.
	newDirectiveChance = 0.75
	// lateAppendOnlyChance is low because turning the file on costs a rewrite.
	lateAppendOnlyChance = 0.15
	// awakeThreadsChance is the chance of forcing Valkey's I/O threads awake; a few clients are not enough to wake them. It is low because they then
	// spin.
	awakeThreadsChance = 0.2
)

// The chance of a check falls with its cost. A reload is one command, a migration must be undone, and a restarted master refuses keys for two
// seconds.
const (
	reloadCheckChance    = 0.5
	migrationCheckChance = 0.15
	restartCheckChance   = 0.03
)

// These decide each batch of commands.
const (
	// otherNodeChance and warmChance are low because the other nodes mostly redirect, and the other slot never moves.
	otherNodeChance = 0.08
	warmChance      = 0.04
	// clientModeChance gives an act clients with and without each of its modes.
	clientModeChance = 0.4
	// refillChance and incrementChance give an episode a dozen of each.
	refillChance    = 0.1
	incrementChance = 0.1
	// clientFillsChance lets a client with modes wake others. It is low because that client may be blocked.
	clientFillsChance = 0.3
	// leftWaitingChance also leaves some clients with commands queued behind the one that blocks.
	leftWaitingChance = 0.3
	// liftChance leaves a limit on writes in force for about ten batches.
	liftChance = 0.1
	// remakeChance gives a key its own type again after another command has replaced it. It is low so that keys can grow.
	remakeChance = 0.15
	// sendChance is low because steps without a fixed order make a failure hard to repeat.
	sendChance = 0.1
)

// These decide how an episode uses the state of package used.
const (
	// usedChance is below a half because the checks read that state from every node, and some bugs need an empty slot.
	usedChance = 0.3
	// carriedPartChance applies in the other episodes, which have only a few types: it is the chance of loading each part before a restart or
	// migration check. It is low, so that an old bug in one type does not mask the other types in most of those checks.
	carriedPartChance = 0.35
	// usedKeysChance lets some acts use new keys instead of the preloaded ones.
	usedKeysChance = 0.8
	// keptExpiredChance is the chance of disabling active expiry. Otherwise the server's own cycle removes the expired keys.
	keptExpiredChance = 0.5
	// expiredKeyChance is low because the first command removes such a key.
	expiredKeyChance = 0.3
	// restrictedChance is the chance that clients may log in as the restricted user, who may still use the hot keys.
	restrictedChance = 0.4
)

// These apply in the episodes that favor a change. None is certain, because bugs tend to be in what the author overlooked.
const (
	// favoredChance is the chance of including each mode, set-up, event and command that the change names.
	favoredChance = 0.5
	// favoredPerAct keeps the commands of a large change from crowding out all others.
	favoredPerAct = 4
	// favoredWeight is how many times as often a new or named command is called.
	favoredWeight = 3
)

// These decide the events.
const (
	// keepsWritesChance still lets a few failovers and migrations overlap with kills, flushes and each other.
	keepsWritesChance = 0.75
	// nestedChance and maxNesting let most events contain another event, and some contain two.
	nestedChance = 0.55
	maxNesting   = 3
	// aimedEventChance leaves half of the nested events to the episode's own selection, for which it has set the related directives.
	aimedEventChance = 0.5
	// leastVirtualWeight is near the weight of the frequent events.
	leastVirtualWeight = 5
	// maxEvents bounds the time that an episode waits.
	maxEvents = 6
)

var (
	// eventCounts leave some episodes to commands alone.
	eventCounts = []int{0, 0, 1, 2, 2, 3, 4}
	// batchesMeanwhile are numbers of batches of client commands that fit into the 100 ms for which an event, such as a pause, lasts.
	batchesMeanwhile = []int{0, 3, 8, 20}
	// batchesBetween are for the gaps between the steps of an event.
	batchesBetween = []int{0, 0, 3}
)

// These decide what a scripted replica does.
const (
	// usualOptionChance is high because a sync on two channels needs most of those options to get anywhere.
	usualOptionChance = 0.85
	// replicaModeChance is low because a node soon drops a replica that gets messages, and its stream cannot be checked.
	replicaModeChance = 0.15
	// earlyMuteChance leaves most replicas to stop reading at a later stage, or never.
	earlyMuteChance = 0.3
	// stayingReplicaChance lets later events meet a replica that is stuck. It is low because a stuck replica may hold up the real replica's sync.
	stayingReplicaChance = 0.3
)

var (
	// usualOptionShares range from a replica that announces nothing to one that looks real.
	usualOptionShares = []float64{0, 0.5, 1}
	// rareOptionShares are low because several of those options end a sync early.
	rareOptionShares = []float64{0, 0, 0.1, 0.25}
	// disturbanceCounts are small because about one disturbance in five ends the connection.
	disturbanceCounts = []int{0, 1, 3, 6}
)
