// Package crash reads the crash reports in a server's log: those of sanitizers, of language runtimes and of Redis itself.
// It says what went wrong and in which functions. Whether that fails a case is for the caller to decide.
package crash

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Class says what a report implies about the process that wrote it.
type Class int

const (
	// Fatal is a memory error, a signal or a failed assertion.
	Fatal Class = iota
	// Uncaught is a panic or an exception that ends at least its thread. Many programs also refuse their configuration this way.
	Uncaught
	// Warning is undefined behavior or a data race. By default the process continues.
	Warning
	// Leak is memory that was not freed when the process exited.
	Leak
)

// Report is one crash report.
type Report struct {
	Class Class
	// Kind is what went wrong, without the values at hand: "heap-use-after-free", "panic index out of bounds".
	// It is empty if the report says only that the server crashed.
	Kind string
	// Frames are the server's own functions, innermost first. Those of runtimes and standard libraries are left out.
	Frames []string
	// Place is the file and line that the report names, if any. It stands in for missing frames.
	Place string
	// Terse is set for a bare signal or a failed assertion, in which many different bugs end.
	Terse bool

	excerpt    []string
	depth      int  // how many frames belong to the key
	unfinished bool // the format has a last line, which has not come yet
	doubtful   bool // it may be an ordinary log line that looks like a report
	start, end int  // the report's lines in the log
}

const (
	keyFrames     = 2
	excerptFrames = 6
	excerptLines  = 30
)

// Key names a report, and is the same for all reports of one bug: "heap-use-after-free in freeClusterLink < clusterReadHandler". It is empty if Kind is.
func (r *Report) Key() string {
	switch {
	case r.Kind == "":
		return ""
	case r.depth > 0 && len(r.Frames) > 0:
		return r.Kind + " in " + strings.Join(r.Frames[:min(r.depth, len(r.Frames))], " < ")
	case r.Place != "":
		return r.Kind + " at " + r.Place
	}
	return r.Kind
}

// Identity tells apart the reports of one key. The key of an assertion or of Redis's panic is only its file and its text, which many places in the
// code share, so two frames follow: "assertion pubsub.c de != NULL (in pubsubUnsubscribeChannel < freeClient)". Any other key has its frames.
func (r *Report) Identity() string {
	frames := slices.Compact(slices.DeleteFunc(slices.Clone(r.Frames), redisAsserter.MatchString))
	if r.Kind == "" || r.depth > 0 || len(frames) == 0 {
		return r.Key()
	}
	return r.Key() + " (in " + strings.Join(frames[:min(keyFrames, len(frames))], " < ") + ")"
}

var identityFrames = lazyre.New(` \(in \S+( < \S+)?\)$`)

// KeyOf returns the [Report.Key] in a [Report.Identity].
func KeyOf(identity string) string {
	if !strings.HasSuffix(identity, ")") {
		return identity
	}
	return identityFrames.ReplaceAllString(identity, "")
}

// Located reports whether the key says where the bug is. If it does not, different bugs may share it.
func (r *Report) Located() bool { return r.depth == 0 || len(r.Frames) > 0 || r.Place != "" }

// Excerpt is the report's message and the top of its stacks. Reading it gives the same identity.
func (r *Report) Excerpt() string {
	return strings.Join(r.excerpt[:min(excerptLines, len(r.excerpt))], "\n")
}

func (r *Report) show(lines ...string) { r.excerpt = append(r.excerpt, lines...) }

// addFrame appends a function of the server and the lines that show it. Recursion counts once.
func (r *Report) addFrame(name string, lines ...string) {
	if n := len(r.Frames); n > 0 && r.Frames[n-1] == name {
		return
	}
	if r.Frames = append(r.Frames, name); len(r.Frames) <= excerptFrames {
		r.show(lines...)
	}
}

// A format reads the reports of one tool.
type format struct {
	// marks are texts of which a report's first line contains one.
	marks []string
	// read fills in r from lines, which run to the end of the log, and returns the number of lines in the report.
	// Zero means that no report starts at the first line.
	read func(r *Report, lines []string) int
}

var formats = []format{
	{[]string{"Sanitizer: "}, readSanitizer},
	{[]string{": runtime error: "}, readUndefined},
	{[]string{"BUG REPORT START", "ASSERTION FAILED", "' is not true", "Guru Meditation", "crashed by signal"}, readRedis},
	{[]string{"panic: ", "fatal error: ", "SIG"}, readGo},
	{[]string{"WARNING: DATA RACE"}, readGoRace},
	{[]string{"panicked at ", "has overflowed its stack", "memory allocation of "}, readRust},
	{[]string{"terminate called ", "terminating "}, readTerminate},
	{[]string{"Ooops! "}, readKvrocks},
	{[]string{"] ", "*** SIG"}, readGlog},
	{[]string{"Assertion ", "(): ", "corrupt", " detected ***"}, readLibc},
	{[]string{"Exception in thread "}, readJava},
	{[]string{"detected by the Java Runtime"}, readJVM},
	{[]string{"Unhandled exception", "Unhandled Exception"}, readDotNet},
	{[]string{"Fatal error.", "Stack overflow.", "Process terminated."}, readDotNetFatal},
}

var color = lazyre.New("\x1b\\[[0-9;]*m")

func splitLines(log string) []string {
	if strings.IndexByte(log, '\x1b') >= 0 {
		log = color.ReplaceAllString(log, "")
	}
	log = strings.ReplaceAll(log, "\r\n", "\n")
	return strings.Split(strings.TrimRight(log, "\n"), "\n")
}

// All returns the reports in a log, in order.
func All(log string) []*Report { return all(splitLines(log)) }

func all(lines []string) (out []*Report) {
	// Most logs contain no report, and one search of the entire text costs far less than one per line.
	text := strings.Join(lines, "\n")
	possible := slices.DeleteFunc(slices.Clone(formats), func(f format) bool { return !containsAny(text, f.marks...) })
	for i := 0; i < len(lines); i++ {
		for _, f := range possible {
			if !containsAny(lines[i], f.marks...) {
				continue
			}
			r := &Report{depth: keyFrames, start: i}
			if n := f.read(r, lines[i:]); n > 0 {
				r.end = i + n
				i = r.end - 1
				if r.Class == Leak {
					out = append(out, leaksIn(r, lines[r.start:r.end])...)
				} else {
					out = append(out, r)
				}
				break
			}
		}
	}
	return out
}

// Final returns the report that explains why a process ended, or nil. That is the first fatal one, or else one at the end of the log:
// the process survived those before.
func Final(log string) *Report { return final(splitLines(log)) }

// farewellLines is how much a program may log between an uncaught error and its exit.
const farewellLines = 5

func final(lines []string) *Report {
	reports := all(lines)
	if i := slices.IndexFunc(reports, func(r *Report) bool { return r.Class == Fatal }); i >= 0 {
		return reports[i]
	}
	var found *Report
	end := len(lines)
	for _, r := range slices.Backward(reports) {
		after := 0
		for _, line := range lines[min(r.end, end):end] {
			if strings.Trim(line, "= ") != "" && !strings.HasPrefix(line, "ThreadSanitizer: reported") {
				after++
			}
		}
		if r.Class == Warning && after > 0 || r.Class == Uncaught && after > farewellLines {
			break
		}
		if found, end = r, r.start; r.Class != Leak && !r.isConsequence() {
			break
		}
	}
	return found
}

// tailLines is how much of a log without a report is shown.
const tailLines = 15

// Explain returns the [Final] report of a log, which may be nil, and the lines that show why the process ended: the report's excerpt,
// or else the last lines. A leak is found after the process has decided to exit, so it follows the lines before it.
func Explain(log string) (*Report, string) {
	lines := splitLines(log)
	r := final(lines)
	switch {
	case r == nil:
	case r.Class != Leak:
		return r, r.Excerpt()
	default:
		for lines = lines[:r.start]; len(lines) > 0 && strings.Trim(lines[len(lines)-1], "= ") == ""; {
			lines = lines[:len(lines)-1]
		}
		return r, strings.Join(append(lines[max(0, len(lines)-farewellLines):], r.Excerpt()), "\n")
	}
	return r, strings.Join(lines[max(0, len(lines)-tailLines):], "\n")
}

func containsAny(s string, parts ...string) bool {
	return slices.ContainsFunc(parts, func(p string) bool { return strings.Contains(s, p) })
}

func hasAnyPrefix(s string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(s, p) })
}
