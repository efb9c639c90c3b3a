package evidence

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// Replay describes a command that reruns a case.
type Replay struct {
	// Command is the subcommand, "replay" if empty. A control run is replayed with "control".
	Command string
	// Case is a case name ("redirect/moved_after_claim") or the path of a .case file.
	Case string
	Mode string
	Seed uint64
	// Oracle and Target are the flags of the run; empty for the default.
	Oracle, Target string
	// Flags are further flags of the run that the case needs, as [Flags] joins them.
	Flags string
	// Times repeats the case; 0 and 1 add no flag.
	Times int
}

// ReplayCommand returns one line that works when it is pasted into a POSIX shell where the run was started.
func ReplayCommand(r Replay) string {
	cmd := cmp.Or(r.Command, "replay")
	if strings.HasPrefix(r.Case, "-") { // it would be parsed as a flag
		r.Case = "./" + r.Case
	}
	words := []string{cmd, r.Case, "--mode", r.Mode, "--seed", fmt.Sprint(r.Seed)}
	if r.Oracle != "" {
		words = append(words, "--oracle", r.Oracle)
	}
	if r.Target != "" {
		words = append(words, "--target", r.Target)
	}
	line := CommandLine(words...) + r.Flags
	if r.Times > 1 {
		line += fmt.Sprintf(" --times %d", r.Times)
	}
	return line
}

// Absolute returns the path of a saved case for a replay command that works in any directory.
func Absolute(file string) string {
	if abs, err := filepath.Abs(file); err == nil {
		file = abs
	}
	return filepath.ToSlash(file)
}

var aroundCase = lazyre.New(`^(.*? (?:replay|control) ).*?( --mode .*)$`)

var aroundSchedule = lazyre.New(`^(.*? (?:--)?replay ).*?\.schedule'?( .*|)$`)

// WithCase returns a line of [ReplayCommand], or one that replays a schedule, with another file in it. Any other line is returned as it is.
func WithCase(line, name string) string {
	if m := aroundCase.FindStringSubmatch(line); m != nil {
		return m[1] + quote(name) + m[2]
	}
	if m := aroundSchedule.FindStringSubmatch(line); m != nil {
		return m[1] + quote(name) + m[2]
	}
	return line
}

// Flags joins the other flags that a replay needs: the baselines, without which a case ends at its first accepted difference, and the
// networks allowed besides loopback.
func Flags(baselines, allowed []string) string {
	var words []string
	for _, l := range baselines {
		words = append(words, "--baseline", l)
	}
	for _, n := range allowed {
		words = append(words, "--allow-net", n)
	}
	return quoteAll(words)
}

// quoteAll quotes words for the shell and puts a space before each.
func quoteAll(words []string) string {
	var b strings.Builder
	for _, w := range words {
		b.WriteString(" " + quote(w))
	}
	return b.String()
}

// CommandLine returns the line that starts the tool with these arguments as this process was started.
func CommandLine(args ...string) string { return Program() + quoteAll(args) }

// quote makes one shell word of s. Words of harmless characters stay bare.
func quote(s string) string {
	harmless := func(r rune) bool {
		return 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || strings.ContainsRune("-_./:@=,+%", r)
	}
	if s != "" && strings.IndexFunc(s, func(r rune) bool { return !harmless(r) }) < 0 {
		return s
	}
	if safetext.Line(s) != s { // unprintable bytes would be escaped on output, which would break the command
		var format strings.Builder
		for _, c := range []byte(s) {
			if harmless(rune(c)) && c != '%' && c != '-' {
				format.WriteByte(c)
			} else {
				fmt.Fprintf(&format, `\%03o`, c)
			}
		}
		return `"$(printf '` + format.String() + `')"`
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}
