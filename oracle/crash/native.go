package crash

import (
	"path"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

var (
	systemLibrary = lazyre.New(`\b(?:lib(?:c|m|pthread|gcc_s|stdc\+\+|c\+\+\w*|[a-z]+san|clang_rt)|ld-linux|ld-musl|linux-vdso)[.-]`)
	// rustHashes are the parts of a Rust symbol that change from build to build.
	rustHashes = lazyre.New(`::h[0-9a-f]{16}$|\[[0-9a-f]{8,16}\]`)

	runtimePrefixes = []string{
		"__", "_start", "(unknown)", "<unknown>", "operator new", "operator delete", "pthread_", "_int_", "_IO_",
		"std::", "core::", "alloc::", "rust_begin_unwind", "rust_panic", "google::", "absl::",
	}
	// libcFunctions appear under these names where a sanitizer is linked statically, or a stack has no file names.
	libcFunctions = strings.Fields(`abort raise gsignal malloc calloc realloc free cfree malloc_usable_size memcpy memmove memset memcmp memchr
		bcmp strlen strnlen strcpy strncpy strcat strcmp strncmp strcasecmp strncasecmp strchr strstr strdup strndup
		printf_common snprintf vsnprintf sprintf vsprintf`)
)

// nativeFunction returns a C, C++ or Rust symbol without its return type, template arguments and parameters. It is empty for a
// function of a runtime or a standard library.
func nativeFunction(symbol string) string {
	symbol = rustHashes.ReplaceAllString(strings.ReplaceAll(symbol, "(anonymous namespace)::", ""), "")
	if hasAnyPrefix(symbol, runtimePrefixes...) {
		return ""
	}
	if strings.HasPrefix(symbol, "<") { // Rust's <Type as Trait>::method
		self, _, _ := strings.Cut(strings.TrimLeft(symbol, "<&"), " as ")
		self = strings.TrimSuffix(withoutBrackets(strings.TrimPrefix(self, "mut ")), "::")
		if !strings.Contains(self, "::") || strings.HasPrefix(self, "dyn ") {
			return ""
		}
		if strings.Contains(symbol, " as ") {
			self += withoutBrackets(symbol)
		}
		symbol = self
	}
	name, _, _ := strings.Cut(withoutBrackets(symbol), "(")
	name = strings.TrimSuffix(name[strings.LastIndexByte(name, ' ')+1:], "::")
	if hasAnyPrefix(name, runtimePrefixes...) || slices.Contains(libcFunctions, name) {
		return ""
	}
	return name
}

// withoutBrackets removes angle brackets and what they enclose.
func withoutBrackets(s string) string {
	var b strings.Builder
	depth := 0
	for i, c := range s {
		switch {
		case c == '<':
			depth++
		case c == '>' && (i == 0 || s[i-1] != '-'):
			depth = max(0, depth-1)
		case depth == 0:
			b.WriteRune(c)
		}
	}
	return b.String()
}

var (
	terminateHead = lazyre.New(`^terminate called (?:after throwing an instance of '(.*)'|without an active exception)` +
		`|^libc\+\+abi\S*: terminating (?:with|due to) uncaught exception of type (\S+?):?(?: |$)`)

	glogFatal  = lazyre.New(`^F\d{4,8} [\d:.]+ +\w+ (\S+?):(\d+)\] (.*)`)
	glogSignal = lazyre.New(`^\*\*\* (SIG[A-Z]+) .*received `)
	glogFrame  = lazyre.New(`^\s+@\s+0x[0-9a-f]+\s+(?:(?:\d+|\(unknown\))\s+)?(.*)`)

	libcAssertion = lazyre.New("^\\S+: (\\S+?):\\d+: .*: Assertion [`'](.*)' failed\\.$")
	libcAbort     = lazyre.New(`^(?:(?:free|malloc|realloc|munmap_chunk|malloc_consolidate)\(\): [a-z].*|double free or corruption.*` +
		`|corrupted (?:size|double-linked).*)|^\*\*\* ((?:stack smashing|buffer overflow) detected) \*\*\*`)
)

// readTerminate reads what the C++ runtime prints for an uncaught exception, and the stack that glog's signal handler may add.
func readTerminate(r *Report, lines []string) int {
	m := terminateHead.FindStringSubmatch(lines[0])
	if m == nil {
		return 0
	}
	r.Kind = "std::terminate"
	if typ := m[1] + m[2]; typ != "" {
		r.Kind = "uncaught " + withoutBrackets(typ)
	}
	n := 1
	if len(lines) > 1 && strings.HasPrefix(lines[1], "  what():") {
		n++
	}
	r.show(lines[:n]...)
	return n + r.glogStack(lines[n:])
}

// readGlog reads a fatal message of glog or Abseil, or the report of their signal handlers.
func readGlog(r *Report, lines []string) int {
	if m := glogSignal.FindStringSubmatch(lines[0]); m != nil {
		if m[1] == "SIGTERM" {
			return 0
		}
		r.Kind = m[1]
	} else if m := glogFatal.FindStringSubmatch(lines[0]); m != nil {
		r.Class, r.Kind, r.Place = Uncaught, "fatal log message", path.Base(m[1])+":"+m[2]
		if check, ok := strings.CutPrefix(m[3], "Check failed: "); ok {
			check, _, _ = strings.Cut(check, " (") // the values follow
			r.Kind = "check failed: " + safetext.Fold(check)
		}
	} else {
		return 0
	}
	r.show(lines[0])
	return 1 + r.glogStack(lines[1:])
}

// glogStack reads the first of the stacks at the start of lines, and returns the number of lines in all of them.
func (r *Report) glogStack(lines []string) (n int) {
	if len(lines) > 0 && kvrocksHead.MatchString(lines[0]) {
		return r.kvrocksStack(lines)
	}
	done := false
	for ; n < len(lines); n++ {
		m := glogFrame.FindStringSubmatch(lines[n])
		switch {
		case m == nil && !hasAnyPrefix(lines[n], "*** ", "PC: @"):
			return n
		case m == nil:
			done = len(r.Frames) > 0
		case !done:
			if name := nativeFunction(m[1]); name != "" {
				r.addFrame(name, lines[n])
			}
		}
	}
	return n
}

// readLibc reads a failed assert of glibc, or a message of its heap and stack checks.
func readLibc(r *Report, lines []string) int {
	if m := libcAssertion.FindStringSubmatch(lines[0]); m != nil {
		r.Kind, r.Terse, r.depth = "assertion "+path.Base(m[1])+" "+m[2], true, 0
	} else if m := libcAbort.FindStringSubmatch(lines[0]); m != nil {
		if r.Kind = m[1]; r.Kind == "" {
			r.Kind = safetext.Fold(m[0])
		}
	} else {
		return 0
	}
	r.show(lines[0])
	return 1 + r.glogStack(lines[1:])
}
