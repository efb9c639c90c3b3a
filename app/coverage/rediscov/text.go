package rediscov

import (
	"fmt"
	"io"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
)

// WriteText writes the report as tables. With verbose it lists the gaps of every function.
func (r *Report) WriteText(w io.Writer, verbose bool) error {
	var b strings.Builder
	header := func(title string) { fmt.Fprintf(&b, "%-20s %18s %18s %18s\n", title, "lines", "branches", "functions") }
	row := func(p Part) {
		fmt.Fprintf(&b, "%-20s %18s %18s %18s\n", p.Name, percent(p.Lines), percent(p.Branches), percent(p.Functions))
	}
	header(r.Server)
	for _, p := range r.Files {
		row(p)
	}
	row(r.Total)
	all := Part{Name: "with the module API"}
	all.add(r.Total)
	all.add(r.ModuleAPI)
	row(all)
	b.WriteByte('\n')
	header("anchor")
	for _, p := range r.Anchors {
		row(p)
		for _, name := range p.NeverRun {
			fmt.Fprintf(&b, "  %s never ran\n", name)
		}
	}
	if verbose {
		b.WriteByte('\n')
		for _, fn := range r.Functions {
			b.WriteString(fn.gaps())
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// percent rounds down, so that 100 % means everything.
func percent(s contract.Share) string {
	if s.Of == 0 {
		return "-"
	}
	return fmt.Sprintf("%d/%d %5.1f %%", s.Covered, s.Of, float64(1000*s.Covered/s.Of)/10)
}

// gaps returns a line that says which lines and branches of the function did not run, or "" if all did.
func (fn *Function) gaps() string {
	var parts []string
	switch {
	case fn.ModuleAPI:
		parts = append(parts, "module API, not in the total")
	case fn.Functions.Covered == 0:
		parts = append(parts, "never ran")
	default:
		if len(fn.MissedLines) > 0 {
			parts = append(parts, "lines "+evidence.Gap{Lines: fn.MissedLines}.Ranges())
		}
		if len(fn.PartialLines) > 0 {
			parts = append(parts, "branches in "+evidence.Gap{Lines: fn.PartialLines}.Ranges())
		}
	}
	if len(parts) == 0 {
		return ""
	}
	return fmt.Sprintf("%s %s: %s\n", fn.File, fn.Name, strings.Join(parts, "; "))
}
