// Package chaintest checks that no failure of a target gets lost between one command of slotdiff and the next. It has only tests.
//
// A chain is what a user does: a run or a campaign, perhaps in shards, perhaps stopped, perhaps with a damaged file afterwards; then what
// slotdiff advises; and at the end a merge, or three more nights with --bugs. The merge may also get a later job with other settings, and busy
// loops may load the machine. The servers are those of package faulty, which end in every way that a process can, and write each of
// their failures to a file, the witness. The test knows no outcome of slotdiff. It reads exit codes, the advice to repeat a command, and
// the witness, and it has three laws:
//
//   - If only the target has failed, the chain does not end green. laws_test.go has the exceptions.
//   - If the witness has nothing, no step exits with 1.
//   - If no server hangs, every step ends.
//
// A seed decides a chain, but not how its processes interleave, so a broken chain may need several tries to break again.
//
//	go test -tags slow ./tests/chaintest -v -timeout 0 -first 1000 -chains 100
package chaintest
