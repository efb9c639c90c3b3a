// Package packets fuzzes the cluster bus: it makes episodes of packets from seeds, plays each live on real Redis
// and on the target with the same bytes, and hands over what differs as a case.
//
// An episode begins with a node that knows only itself and lets it meet up to three actors; a fourth stays a stranger.
// Then come up to 1600 packets. Each is made of what its actor says of itself, of a captured packet or of one that a case
// sends, with up to three fields mutated; some are cut, prolonged, repeated, or written in pieces. Between them stand
// CLUSTER commands, links that are opened or closed, and floods: packets on several links whose order does not matter.
//
// While an episode is made, a twin follows: the bundled node's core, in process. The twin says how many answers to wait
// for, so that nothing ever sleeps; which inputs leave what Redis defines, so that they are held back; and which rules and
// transitions were reached, which steers generation. If both sides alike do not do what the twin foresees, the episode ends,
// and the summary counts it as cut.
//
// Packets go out in windows of up to 128 on one link, with one write and one fence: a PING that repeats what the actor last
// said, whose PONG proves that everything before it was processed. On a link that the node dialled, the node's own count of
// packets is the fence. After each window the answers are compared; after 256 packets and at the end CLUSTER NODES, INFO, SLOTS,
// LINKS, ROLE and what a subscriber to all channels has heard; at the end also SHARDS and nodes.conf. A server is started from every
// nodes.conf with something new in it.
//
// What differs is played again on the same pair of nodes, made shorter there, and handed to package triage.
//
// What is unsafe for Redis goes to the target alone: first the known bugs of Redis (knownbugs.go), then hunts, each on a new server that only
// has to survive (solo.go). Without an oracle, that is all the engine does. Whatever the target lacks is left out (gaps.go).
//
// Ports and the node's own id differ from run to run, so an episode is made of canonical frames that
// name them by fixed values; what is sent has the real ones. Equal seeds give equal canonical frames. Ids of actors change
// from play to play, because a node remembers for a minute whom it was told to forget.
//
// A case writes each packet by itself, so a fault that needs two packets read in one go does not come again from a case.
//
// It refuses to say why two sides differ: package triage plays, reduces and groups what is found.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package packets
