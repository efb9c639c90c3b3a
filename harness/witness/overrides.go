package witness

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/textfile"
)

// OverridesFile is the one file of a set that people write. Each line takes the answer to one step out of the comparison. It has the case
// and its digest as the answers do, the number of the step, and a reason:
//
//	bus/ping 0123456789ab | step 4 | the server picks one of two nodes at random
const OverridesFile = "overrides.txt"

// Override is a line of [OverridesFile].
type Override struct {
	Case, Digest string
	Step         int
	Reason       string
}

var overrideLine = lazyre.New(`^(\S.*?) +([0-9a-f]{12}) *\| *step +([1-9]\d{0,8}) *\| *(\S.*)$`)

// readOverrides reads the overrides of the set that has this name, if there are any.
func readOverrides(fsys fs.FS, name string) (out []Override, err error) {
	src, err := fs.ReadFile(fsys, OverridesFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err == nil {
		src, _, err = textfile.Decode(src)
	}
	file := path.Join(name, OverridesFile)
	if err != nil {
		return nil, fmt.Errorf("answers %s: %w", file, err)
	}
	for i, line := range strings.Split(string(src), "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		m := overrideLine.FindStringSubmatch(line)
		if m == nil {
			return nil, fmt.Errorf("%s:%d: want \"CASE DIGEST | step NUMBER | REASON\": %q", file, i+1, line)
		}
		step, _ := strconv.Atoi(m[3]) // the pattern limits its digits
		out = append(out, Override{Case: m[1], Digest: m[2], Step: step, Reason: m[4]})
	}
	return out, nil
}

// OverridesOf returns the reasons of the overrides for this version of a case, by the number of the step. It is nil if there are none.
func (s *Set) OverridesOf(c *scenario.Case) (reasons map[int]string) {
	for _, o := range s.Overrides {
		if o.Case != key(c).name || o.Digest != digest(c) {
			continue
		}
		if reasons == nil {
			reasons = map[int]string{}
		}
		reasons[o.Step] = o.Reason
	}
	return reasons
}
