package bugs

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/textfile"
)

var (
	validName    = lazyre.New(`^[a-z0-9]+(-[a-z0-9]+)*$`)
	validRelease = lazyre.New(`^[a-z]+-\d+(\.\d+)+$`)
)

// Parse reads a table. It reports every invalid row with its file and line.
func Parse(file string, text []byte) ([]*Bug, error) {
	text, _, err := textfile.Decode(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	var table []*Bug
	strict := yaml.NewDecoder(bytes.NewReader(text))
	strict.KnownFields(true)
	if err := strict.Decode(&table); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	var rows []yaml.Node // only for their lines
	if err := yaml.Unmarshal(text, &rows); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	var errs []error
	for i, b := range table {
		if b == nil {
			return nil, fmt.Errorf("%s:%d: the row is empty", file, rows[i].Line)
		}
		b.Line = rows[i].Line
		if err := b.check(table[:i]); err != nil {
			errs = append(errs, fmt.Errorf("%s:%d: %w", file, b.Line, err))
		}
	}
	return table, errors.Join(errs...)
}

func (b *Bug) check(earlier []*Bug) error {
	switch {
	case !validName.MatchString(b.Name):
		return fmt.Errorf("name %q: want lowercase words joined by hyphens", b.Name)
	case slices.ContainsFunc(earlier, func(e *Bug) bool { return e.Name == b.Name }):
		return fmt.Errorf("duplicate name %s", b.Name)
	case !slices.Contains(Effects(), b.Effect):
		return fmt.Errorf("%s: effect %q: want crash, hang, corrupt or wrong", b.Name, b.Effect)
	case b.Input == "" || b.What == "" || len(b.In) == 0:
		return fmt.Errorf("%s: input, what and in are required", b.Name)
	case len(b.Differs) > 0 && (b.Case == "" || !b.NodeDiffers()):
		return fmt.Errorf("%s: differs needs a case, and a node that does not do the same", b.Name)
	case len(b.Behind) > 0 && (len(b.Fixed) == 0 || b.NodeDiffers()):
		return fmt.Errorf("%s: behind needs a release with the fix, and a node that does the same", b.Name)
	case len(b.Also) > 0 && len(b.Differs) == 0:
		return fmt.Errorf("%s: also needs differs", b.Name)
	}
	for _, r := range slices.Concat(b.In, b.Fixed) {
		if !validRelease.MatchString(string(r)) {
			return fmt.Errorf("%s: release %q: want a product and a version, such as redis-8.6.3", b.Name, r)
		}
	}
	return nil
}
