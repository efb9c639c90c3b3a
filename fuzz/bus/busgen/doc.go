// Package busgen generates the episodes of the bus fuzzer from seeds, and predicts what a node does with them.
//
// An episode starts with a node that knows only itself. The node meets up to three actors; a fourth stays a stranger. Up to 1600 packets
// follow. Each is based on its actor's header, on a captured packet or on a packet from a case, with up to three mutated fields. Some are
// truncated, extended, repeated or written in pieces. Between them come CLUSTER commands, links that open or close, and floods: packets on
// several links whose order does not matter.
//
// The bundled node's core runs in process as a model during generation. It identifies inputs that are undefined in Redis, which are held
// back, and it records the rules and transitions that were reached. The scheduler turns the ops into a [Script], whose steps say how many
// answers to wait for, so that nothing has to sleep. An input at which the core deliberately departs from the reference is held back too;
// package moves recognizes those.
//
// The episodes of the tour have no random part: they send each known packet to a node in each role, from each kind of sender (tour.go).
//
// Episodes are in one dialect of the bus, or keep to what two share (dialect.go).
//
// Ports and the node's ID vary between runs, so episodes consist of canonical frames with fixed placeholders, which [Localize] replaces on
// sending. Invariant: equal seeds and options give equal canonical frames.
//
// The package opens no socket. Sending episodes and comparing the answers is left to package bus, and writing them as cases to package
// buscase.
package busgen
