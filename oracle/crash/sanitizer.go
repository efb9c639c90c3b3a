package crash

import (
	"path"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

var (
	sanitizerHead = lazyre.New(`^(?:==\d+== ?)?(?:ERROR|WARNING): (\w+)Sanitizer: (.*)`)
	// sanitizerKind is the start of a message, up to the first address, size or detail.
	sanitizerKind  = lazyre.New(`^(?:attempting )?(.*?)(?: on | \(|:| 0x|$)`)
	sanitizerFrame = lazyre.New(`^\s+#\d+ (?:0x[0-9a-f]+ +)?(?:in )?(.*)`)
	// frameSuffix is what follows the function: a source position, a module with an offset, a build id.
	frameSuffix = lazyre.New(`( \S*[./]\S*:\d+(:\d+)?| \S*/\S+| <null>| \S+\.\w+)?( ?\((\S+\+0x[0-9a-f]+)\))?( \(BuildId: \w+\))?$`)

	undefinedHead = lazyre.New(`^(\S+?:\d+)(?::\d+)?: runtime error: (.*)`)
)

// readSanitizer reads a report of AddressSanitizer, LeakSanitizer, MemorySanitizer or ThreadSanitizer.
func readSanitizer(r *Report, lines []string) int {
	m := sanitizerHead.FindStringSubmatch(lines[0])
	if m == nil {
		return 0
	}
	r.Kind = safetext.Fold(sanitizerKind.FindStringSubmatch(m[2])[1])
	switch {
	case m[1] == "Leak":
		r.Class, r.Kind = Leak, LeakKind
	case m[1] == "Thread" && strings.HasPrefix(lines[0], "WARNING"):
		r.Class = Warning
	}
	r.show(lines[0])
	stacks, shown := 0, 0
	for i := 1; i < len(lines); i++ {
		line := lines[i]
		f := sanitizerFrame.FindStringSubmatch(line)
		switch {
		case strings.HasPrefix(line, "SUMMARY: "):
			return i + 1
		case sanitizerHead.MatchString(line):
			return i
		case f == nil:
			if strings.Contains(line, " is located ") || stacks < 3 && i+1 < len(lines) && sanitizerFrame.MatchString(lines[i+1]) {
				r.show(line)
			}
			continue
		case !sanitizerFrame.MatchString(lines[i-1]):
			stacks, shown = stacks+1, 0
		}
		switch name := sanitizerFunction(f[1]); {
		case name == "":
		case stacks <= 1:
			r.addFrame(name, line)
		case stacks <= 3 && shown < 3 && len(r.Frames) > 0: // where the memory was freed and allocated, or the other side of a race
			shown++
			r.show(line)
		}
	}
	r.unfinished = true
	return len(lines)
}

// sanitizerFunction returns the function of a frame, or its module and offset if it has no symbol. It is empty for a runtime's frame,
// and for one of the library that slotdiff preloads.
func sanitizerFunction(frame string) string {
	m := frameSuffix.FindStringSubmatch(frame)
	name, where := strings.TrimSuffix(frame, m[0]), m[0]
	if containsAny(where, "libsanitizer/", "compiler-rt/", "sysdeps/", "/usr/include/", "/rustc/", "/slotdiff/preload/") || systemLibrary.MatchString(where) {
		return ""
	}
	if name == "" || name == "<null>" {
		return strings.TrimPrefix(path.Base(m[4]), ".")
	}
	return nativeFunction(name)
}

// readUndefined reads a report of UndefinedBehaviorSanitizer, whose stack is optional.
func readUndefined(r *Report, lines []string) int {
	m := undefinedHead.FindStringSubmatch(lines[0])
	if m == nil {
		return 0
	}
	what, _, _ := strings.Cut(m[2], ": ")
	what, _, _ = strings.Cut(what, " for type ")
	what, _, _ = strings.Cut(what, " of type ")
	r.Class, r.Kind, r.Place = Warning, "undefined behavior: "+safetext.Fold(what), path.Base(m[1])
	r.show(lines[0])
	n := 1
	for ; n < len(lines); n++ {
		line := lines[n]
		if f := sanitizerFrame.FindStringSubmatch(line); f != nil {
			if name := sanitizerFunction(f[1]); name != "" {
				r.addFrame(name, line)
			}
		} else if line != "" && !hasAnyPrefix(line, " ", "<memory cannot", "SUMMARY: Undefined") && !strings.Contains(line, ": note: ") {
			break
		}
	}
	r.unfinished = n == len(lines) && len(r.Frames) == 0
	return n
}
