package cause

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/causekey"
)

// quotedRedirect matches a redirect with its slot and address, wherever in an error it is.
var quotedRedirect = regexp.MustCompile(`\b(?:MOVED|ASK)\b(?: \S+){0,2}`)

// sameError reports whether two lines are errors that a client cannot tell apart unless it reads their sentences: they have the same code,
// and the same slot and address in any redirect that they hold.
func sameError(want, got string) bool {
	if len(got) > maxLine || lineClass(got) == unknown && lineClass(want) != unknown {
		return false
	}
	want, got = errorText(want), errorText(got)
	wantCode, _ := causekey.ErrorCode(want)
	gotCode, _ := causekey.ErrorCode(got)
	return wantCode != "" && wantCode == gotCode &&
		slices.Equal(quotedRedirect.FindAllString(want, -1), quotedRedirect.FindAllString(got, -1))
}

// errorText returns a line without its indentation, and without the quotes that the text form puts around unusual errors.
func errorText(line string) string {
	line = strings.TrimLeft(line, " ")
	if text, isError := strings.CutPrefix(line, "-"); isError {
		if unquoted, err := strconv.Unquote(text); err == nil {
			return "-" + unquoted
		}
	}
	return line
}

// missing returns the command of a part if the target does not have it and the reference does, and otherwise "".
func (p *part) missing(step *verdict.Step) string {
	if len(p.got) != 1 || len(p.want) == 0 || lineClass(p.want[0]) == unknown {
		return ""
	}
	name := causekey.Key{Subject: p.name}.Command()
	wantCode, _ := causekey.ErrorCode(p.want[0])
	// Many servers have one sentence for a subcommand that they lack and for one with wrong arguments.
	doubtful := wantCode == "ERR" && strings.Contains(name, " ")
	if name == "" || name[0] >= 'a' || lineClass(p.got[0]) != unknown && (!step.Target.NoCommand || doubtful) {
		return ""
	}
	return name
}
