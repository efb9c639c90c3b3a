package crash

import (
	"path"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

var (
	goPanic = lazyre.New(`^(?:panic|fatal error): (.*)`)
	// nodePanic is how the bundled node logs a panic that it has recovered to end only one of the nodes in its process.
	nodePanic = lazyre.New(`crashed by panic: (.*?)(?: goroutine \d+ \[running.*?\]:(.*))?$`)
	nodeStack = lazyre.New(`# goroutine \d+ \[running.*\]:$`)
	goSignal  = lazyre.New(`^(SIG(?:ABRT|SEGV|BUS|FPE|ILL)): [a-z -]+$`)
	goCall    = lazyre.New(`^\s*(\S+)\(.*\)$`)

	// goStandard are the top directories of the standard library. A module's path need not contain a dot, so that is no test.
	goStandard = strings.Fields(`archive bufio bytes cmp compress container context crypto encoding errors fmt hash internal io iter log maps
		math net os panic path reflect regexp runtime slices sort strconv strings sync syscall time unicode unique`)
)

// goPreamble is how many lines may come between a panic and the stack of its goroutine. A stack overflow puts the runtime's stack there.
const goPreamble = 40

// readGo reads a panic, a fatal error or a fatal signal of a Go program.
func readGo(r *Report, lines []string) int {
	if m := nodePanic.FindStringSubmatch(lines[0]); m != nil {
		r.Kind = "panic " + safetext.Fold(m[1])
		r.show(lines[0])
		if m[2] != "" { // older builds escape the line ends of the stack
			r.excerpt[0] = strings.TrimSuffix(lines[0], m[2])
			r.goStack(strings.Split(m[2], `\n`)[1:])
			return 1
		}
		n := 1
		if len(lines) > 1 && nodeStack.MatchString(lines[1]) {
			n++
		}
		return n + r.goStack(lines[n:])
	}
	if m := goPanic.FindStringSubmatch(lines[0]); m != nil {
		r.Kind = "panic " + safetext.Fold(m[1])
	} else if m := goSignal.FindStringSubmatch(lines[0]); m != nil {
		r.Kind = m[1]
	} else {
		return 0
	}
	r.show(lines[0])
	at := slices.IndexFunc(lines[:min(goPreamble, len(lines))], func(l string) bool { return strings.HasPrefix(l, "goroutine ") })
	if at < 0 {
		r.doubtful = true
		return 1
	}
	r.show(lines[at])
	return at + 1 + r.goStack(lines[at+1:])
}

// readGoRace reads a report of Go's race detector.
func readGoRace(r *Report, lines []string) int {
	if lines[0] != "WARNING: DATA RACE" {
		return 0
	}
	r.Class, r.Kind = Warning, "data race"
	n := min(2, len(lines))
	r.show(lines[:n]...)
	r.goStack(lines[n:])
	if end := slices.Index(lines, "=================="); end >= 0 {
		return end + 1
	}
	r.unfinished = true
	return len(lines)
}

// goStack reads a stack, in which each call is followed by its position, and returns the number of its lines.
func (r *Report) goStack(lines []string) (n int) {
	heading := len(r.excerpt)
	for ; n < len(lines); n += 2 {
		m := goCall.FindStringSubmatch(lines[n])
		if m == nil {
			break
		}
		top := m[1]
		if i := strings.IndexByte(top, '/'); i >= 0 {
			top = top[:i]
		} else {
			top, _, _ = strings.Cut(top, ".")
		}
		if top == "panic" { // the frames so far have recovered it
			r.Frames, r.excerpt = nil, r.excerpt[:heading]
		}
		if slices.Contains(goStandard, top) {
			continue
		}
		if len(r.Frames) == 0 && strings.Contains(m[1], "/slotdiff/") {
			r.depth = 1 // stored campaigns name a panic of the bundled node by one function
		}
		r.addFrame(strings.TrimSuffix(path.Base(m[1]), "-fm"), lines[n:min(n+2, len(lines))]...)
	}
	return min(n, len(lines))
}
