// Package buscase writes the episodes of package busgen as cases, in which puppets send exactly the same bytes.
//
// Invariant: a case starts from a fresh node. It has a fence wherever the order of two steps matters (fences.go), and references in place of the
// canonical IDs and ports (spell.go). It writes each packet separately. The node's ID comes from the seed, and sorts among the others as on a lane.
//
// Deciding what failed, and running or reducing the case, is left to package bus and to triage.
package buscase
