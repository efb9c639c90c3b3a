package commands

import (
	"slices"
	"strings"
)

// Inputs that real Redis is known to answer wrongly, by name. Streams leave them out; see docs/findings.md.
const (
	// quirkPFMerge is PFMERGE without sources: in a transaction it files its key under another slot.
	quirkPFMerge = "pfmerge-without-sources"
	// quirkErrno is SORT of scores that are no integers: sort.c asks errno, and nobody has reset it, so that a number out of
	// range in any earlier command (XRANGE x 99999999999999999999 +) makes it refuse good scores.
	quirkErrno = "sort-stale-errno"
	// quirkHSetEx is HSETEX that gives a field a time twice, in a hash table of which no other field has one: an assertion fails
	// (t_hash.c, expireMeta.trash == 0), and the server is gone.
	quirkHSetEx = "hsetex-field-twice"
	// quirkFullName is a subcommand's full name as the first word, such as cluster|keyslot. Redis takes it for the client's last
	// command if that has the name, and its reply then depends on how that command reads the second word.
	quirkFullName = "subcommand-by-full-name"
)

// staleErrno reports whether a difference shows quirkErrno although the generator took an earlier error away: Redis reads up to 16
// commands ahead and looks for their keys, and a number of keys out of range (EVAL s 99999999999999999999) is an error between the XRANGE
// and its SORT if these are the last and the first of what is read at once. That is decided by what the socket held, so it does not come again.
func staleErrno(d *difference) bool {
	return d.fault == faultDiffers && (d.what == "sort" || d.what == "sort_ro") &&
		strings.HasPrefix(d.answers[oracleSide], "-ERR One or more scores") && !strings.HasPrefix(d.answers[targetSide], "-")
}

// repeatsField reports whether HSETEX gives fields a time and names one twice.
func repeatsField(argv [][]byte) bool {
	seen := map[string]bool{}
	twice, timed := false, false
	for i, a := range argv {
		timed = timed || slices.ContainsFunc([]string{"EX", "PX", "EXAT", "PXAT"}, func(w string) bool { return isOption(a, w) })
		if isOption(a, "FIELDS") {
			for j := i + 2; j < len(argv); j += 2 {
				twice = twice || seen[string(argv[j])]
				seen[string(argv[j])] = true
			}
		}
	}
	return twice && timed
}
