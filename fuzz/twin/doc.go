// Package twin plays cases on the core of the bundled node, in process and in virtual time, to say before a case is played what in it Redis does
// not survive: the core marks it ([cluster.Mark]). It is the judge that engines ask before they send anything.
//
// A play takes less than a millisecond. How long a wait takes depends on answers that nobody knows here, so each case is played twice: once every
// wait ends at once, and once it takes all its time.
//
// It refuses to say what is right. The core predicts what a packet does; servers are judged over the wire.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package twin
