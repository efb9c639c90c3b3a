package crash

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// The keys of Redis's reports are stored in baselines and campaigns, so their form is fixed.

var (
	redisAssertion = lazyre.New(`==> (\S+?):\d+ '(.*)' is not true`)
	redisPanic     = lazyre.New(`Guru Meditation: ([^"#]*)[^#]*#(\S+?):\d+`) // a quoted text may be cut off
	redisSignal    = lazyre.New(`crashed by signal: (\d+)`)
	// redisFrame is a line of backtrace_symbols. The program's name may be a process title, with blanks.
	redisFrame = lazyre.New(`^(.*)\((\w+)\+0x[0-9a-f]+\)`)
	// backtraceFrame is a line of Valkey's libbacktrace: "#0 0x55d0 debugCommand at /src/debug.c:520".
	backtraceFrame = lazyre.New(`^#\d+ 0x[0-9a-f]+ (\w+)(?:\.[\w.]+)?(?: at (.*):\d+)?$`)
	sharedObject   = lazyre.New(`\.so[.\d]*$`)

	redisLostStack = lazyre.New(`\(invalidFunctionWasCalled\+|Crashed running signal handler`)

	// redisHandlers write the report, so they are on top of the stack.
	redisHandlers = []string{"sigsegvHandler", "logStackTrace", "_serverAssert", "_serverPanic"}
	// redisAsserter matches the functions behind the other forms of an assertion, such as _serverAssertWithInfo. Only some builds show them.
	redisAsserter = lazyre.New(`^_serverAssert`)
)

// redisMessageLines is how much is shown of the lines before the stack.
const redisMessageLines = 8

// readRedis reads the bug report of Redis or a fork.
func readRedis(r *Report, lines []string) int {
	if strings.Contains(lines[0], "' is not true") && !redisAssertion.MatchString(lines[0]) {
		return 0
	}
	if len(lines) > 1 && nodePanic.MatchString(lines[1]) { // the bundled node borrows the heading
		return 0
	}
	if end := slices.IndexFunc(lines, func(l string) bool { return strings.Contains(l, "BUG REPORT END") }); end >= 0 {
		lines = lines[:end+1]
	}
	stack := slices.IndexFunc(lines, func(l string) bool { return strings.Contains(l, "STACK TRACE") })
	if stack < 0 {
		stack = len(lines)
	}
	signal := ""
	for _, line := range lines[:stack] {
		known := r.Kind != ""
		if m := redisAssertion.FindStringSubmatch(line); m != nil && !known {
			r.Kind, r.Terse, r.depth = "assertion "+m[1]+" "+m[2], true, 0
		} else if m := redisPanic.FindStringSubmatch(line); m != nil && !known {
			r.Kind, r.depth = "panic "+m[2]+" "+safetext.Fold(m[1]), 0
		} else if m := redisSignal.FindStringSubmatch(line); m != nil {
			signal = "signal " + m[1]
		}
		if line != "" && len(r.excerpt) < redisMessageLines || !known && r.Kind != "" {
			r.show(line)
		}
	}
	if stack < len(lines) {
		r.show(lines[stack])
		r.redisStack(crashedThread(lines[stack+1:]))
	}
	if r.Kind == "" && len(r.Frames) > 0 {
		r.Kind, r.Terse = cmp.Or(signal, "crash"), signal != ""
	}
	return len(lines)
}

// crashedThread returns the stack that the report marks with a star, or all stacks if none with a name is marked.
func crashedThread(lines []string) []string {
	if end := slices.IndexFunc(lines, func(l string) bool { return strings.Contains(l, "STACK TRACE DONE") }); end >= 0 {
		lines = lines[:end]
	}
	star := slices.IndexFunc(lines, func(l string) bool { return strings.HasSuffix(l, " *") })
	// After a division by zero or a wild jump the server points its stack at a dummy, and the report itself may crash. Only the
	// instruction that it has named first is then the place.
	if at := slices.IndexFunc(lines, func(l string) bool { return redisFunction(l) != "" }); at > 0 && lines[at-1] == "EIP:" {
		if slices.ContainsFunc(lines[at:min(at+5, len(lines))], redisLostStack.MatchString) {
			return lines[at : at+1]
		}
	}
	if star < 0 {
		return lines
	}
	named := false
	for i, line := range lines[star:] {
		if named = named || redisFunction(line) != ""; named && line == "" {
			return lines[star : star+i]
		}
	}
	if named {
		return lines[star:]
	}
	return lines
}

func (r *Report) redisStack(lines []string) {
	for _, line := range lines {
		// Old versions print the innermost function twice, and keys have it twice, so this is not addFrame.
		if name := redisFunction(line); name != "" {
			if r.Frames = append(r.Frames, name); len(r.Frames) <= excerptFrames {
				r.show(line)
			}
		}
	}
}

// redisFunction returns the function in a frame of the server's own program, or "".
func redisFunction(line string) string {
	if m := backtraceFrame.FindStringSubmatch(line); m != nil {
		if containsAny(m[2], "sysdeps/", "nptl/", "libsanitizer/", "/usr/include/") || slices.Contains(redisHandlers, m[1]) {
			return ""
		}
		return nativeFunction(m[1])
	}
	m := redisFrame.FindStringSubmatch(line)
	if m == nil || sharedObject.MatchString(m[1]) || slices.Contains(redisHandlers, m[2]) {
		return ""
	}
	return m[2]
}
