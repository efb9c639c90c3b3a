package commands

import "strings"

// These are inputs that Redis is known to answer wrongly. Streams leave them out; see docs/findings.md.
const (
	// quirkPFMerge is PFMERGE without sources: in a transaction it stores its key under another slot.
	quirkPFMerge = "pfmerge-without-sources"
	// quirkErrno is SORT of scores that are not integers. sort.c reads errno without resetting it, so a number out of range in any earlier
	// command (XRANGE x 99999999999999999999 +) makes it refuse valid scores.
	quirkErrno = "sort-stale-errno"
	// quirkHSetEx is HSETEX that gives a field a TTL twice, in a hash table where no other field has one. An assertion fails (t_hash.c,
	// expireMeta.trash == 0).
	quirkHSetEx = "hsetex-field-twice"
	// quirkFullName is a subcommand's full name as the first word, such as cluster|keyslot. Redis takes it for the client's last
	// command if that has the name, and its reply then depends on how that command reads the second word.
	quirkFullName = "subcommand-by-full-name"
)

// staleErrno reports whether a difference shows quirkErrno although the generator has reset errno. Redis reads up to 16 commands ahead and
// extracts their keys. If a batch ends between the XRANGE and its SORT, a key count out of range (EVAL s 99999999999999999999) sets errno
// again. Where a batch ends depends on what the socket held, so this does not reproduce.
func staleErrno(d *difference) bool {
	return d.fault == faultDiffers && (d.what == "sort" || d.what == "sort_ro") &&
		strings.HasPrefix(d.answers[oracleSide], "-ERR One or more scores") && !strings.HasPrefix(d.answers[targetSide], "-")
}

// repeatsField reports whether HSETEX sets a TTL and names a field twice.
func repeatsField(argv [][]byte) bool {
	seen := map[string]bool{}
	twice := false
	for i, a := range argv {
		if isOption(a, "FIELDS") {
			for j := i + 2; j < len(argv); j += 2 {
				twice = twice || seen[string(argv[j])]
				seen[string(argv[j])] = true
			}
		}
	}
	return twice && hasOption(argv, "EX", "PX", "EXAT", "PXAT")
}
