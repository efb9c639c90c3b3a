package crash

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// LeakKind begins the key of every leak.
const LeakKind = "memory leak"

// allocator matches the functions that only allocate for their caller: the wrappers of malloc, and the constructors of strings, objects
// and containers in Redis and its forks.
var allocator = lazyre.New(`(?i:(m|c|re)alloc|strn?dup)(_|$)|^_?sds|^(try)?[cC]reate\w*Object|^(list|dict|hashtable|rax|lp|quicklist)(Create|New)`)

// leaksIn returns a report for each function that leaks in one report of LeakSanitizer, by name. Memory that only leaked memory points to
// counts if there is no other, as in a cycle.
func leaksIn(whole *Report, lines []string) (out []*Report) {
	for _, heading := range []string{"Direct leak of ", "Indirect leak of "} {
		for i, line := range lines {
			if strings.HasPrefix(line, heading) {
				r := &Report{Class: Leak, Kind: LeakKind, depth: 1, unfinished: whole.unfinished, start: whole.start, end: whole.end}
				r.show(lines[0], line)
				r.leakStack(lines[i+1:])
				out = append(out, r)
			}
		}
		if out != nil {
			return Distinct(out)
		}
	}
	return []*Report{whole}
}

func (r *Report) leakStack(lines []string) {
	var last [2]string // the outermost allocator and its line, which name the leak if the stack ends there
	for _, line := range lines {
		f := sanitizerFrame.FindStringSubmatch(line)
		if f == nil {
			break
		}
		switch name := sanitizerFunction(f[1]); {
		case name == "":
		case r.Frames == nil && allocator.MatchString(name):
			last = [2]string{name, line}
		default:
			r.addFrame(name, line)
		}
	}
	if r.Frames == nil && last[0] != "" {
		r.addFrame(last[0], last[1])
	}
}

// Distinct sorts reports by their keys, and keeps the first of each.
func Distinct(reports []*Report) []*Report {
	slices.SortStableFunc(reports, func(a, b *Report) int { return cmp.Compare(a.Key(), b.Key()) })
	return slices.CompactFunc(reports, func(a, b *Report) bool { return a.Key() == b.Key() })
}

// Leaks returns a report for each function that leaks in a log.
func Leaks(log string) []*Report {
	return Distinct(slices.DeleteFunc(All(log), func(r *Report) bool { return r.Class != Leak }))
}

// AnnounceLeakCheck returns the variable to add to an environment so that LeakSanitizer logs its check, even if that finds nothing.
func AnnounceLeakCheck(env []string) string {
	const name, option = "LSAN_OPTIONS=", "log_threads=1"
	for _, entry := range slices.Backward(env) {
		if strings.HasPrefix(entry, name) {
			return entry + ":" + option
		}
	}
	return name + option
}

// CheckedLeaks reports whether a process under [AnnounceLeakCheck] has looked for leaks.
func CheckedLeaks(log string) bool {
	return strings.Contains(log, "==Processing thread ") || len(Leaks(log)) > 0
}

// Sanitized is implemented by the nodes of such a driver.
type Sanitized interface {
	// Exit ends the server as Stop does, but leaves the node to be restarted. It does nothing unless the build looks for leaks.
	Exit()
	// Killed reports whether the last process of a stopped node got no chance to look for leaks.
	Killed() bool
}

// BeforeLeaks returns a log up to its first report of leaks.
func BeforeLeaks(log string) string {
	lines := splitLines(log)
	for _, r := range all(lines) {
		if r.Class == Leak {
			return strings.Join(lines[:r.start], "\n")
		}
	}
	return log
}
