package crash

import (
	"slices"
	"strings"
)

// Env returns the variables to append to env so that runtimes print a stack with their reports, and sanitizers let an allocation fail as
// malloc does. Whatever env sets stays in force.
func Env(env []string) (added []string) {
	// A stack changes the key of UBSan's report, so it is not added to a user's options.
	if _, set := lookup(env, "UBSAN_OPTIONS"); !set {
		added = append(added, "UBSAN_OPTIONS=print_stacktrace=1")
	}
	if _, set := lookup(env, "RUST_BACKTRACE"); !set {
		added = append(added, "RUST_BACKTRACE=1")
		if _, set := lookup(env, "RUST_LIB_BACKTRACE"); !set {
			added = append(added, "RUST_LIB_BACKTRACE=0") // or ordinary error values would capture stacks too
		}
	}
	// LSAN_OPTIONS is left alone, because AddressSanitizer lets it override ASAN_OPTIONS.
	for _, name := range []string{"ASAN_OPTIONS", "MSAN_OPTIONS", "TSAN_OPTIONS"} {
		entry := name + "=allocator_may_return_null=1"
		if own, _ := lookup(env, name); own != "" {
			entry += ":" + own // the last value of an option counts
		}
		added = append(added, entry)
	}
	return added
}

// lookup returns the last value of a variable, which is the one that a process gets.
func lookup(env []string, name string) (value string, set bool) {
	for _, entry := range slices.Backward(env) {
		if value, set = strings.CutPrefix(entry, name+"="); set {
			return value, true
		}
	}
	return "", false
}
