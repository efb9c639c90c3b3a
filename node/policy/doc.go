// Package policy decides what a node does about input that Redis does not survive.
//
// In strict mode it does what Redis does as long as Redis goes on, and fails closed where Redis would not. In hardened mode it weighs the
// evidence: the state that an input is in ([State]) is believed by Bayes' rule from what was seen ([Evidence]), and of the three actions
// ([Action]) the one with the least expected loss is taken. A defence ([A1]) must belong to one of three allowlisted classes ([Class]), and each
// class has a budget. Without either the node fails closed, as strict mode does.
//
// Two things end the defences for good ([Policy.Off]): an input that is more likely than not to be let alone diverges from the cluster
// (P(S2) of [FallbackAt] or more), and two windows in a row in which too many such inputs were let through.
//
// Every decision of hardened mode is a [Record]. The package keeps no file and no clock: records and times are its caller's.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package policy
