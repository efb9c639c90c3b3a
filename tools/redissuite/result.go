package main

import (
	"bufio"
	"cmp"
	_ "embed"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"
)

// result is the outcome of one unit.
type result struct {
	tests  []test
	broken string // why the unit ended early; empty if it did not
}

type test struct {
	name   string
	ok     bool
	reason string // for a failed test, the first line of its report
}

func (r result) passed() (n int) {
	for _, t := range r.tests {
		if t.ok {
			n++
		}
	}
	return n
}

func (r result) String() string {
	s := fmt.Sprintf("%d of %d", r.passed(), len(r.tests))
	if r.broken != "" {
		s += ", ended early: " + r.broken
	}
	return s
}

// find returns a test, or nil if the unit ended before it.
func (r result) find(name string) *test {
	for i := range r.tests {
		if r.tests[i].name == name {
			return &r.tests[i]
		}
	}
	return nil
}

var (
	ansiColor = regexp.MustCompile("\x1b\\[[0-9;]*m")
	duration  = regexp.MustCompile(` \(\d+ ms\)$`)
	inFile    = regexp.MustCompile(` in tests/\S+\.tcl$`)
)

// parse reads the output of the tests: "[ok]: NAME (3 ms)", or "[err]: NAME in tests/unit/x.tcl" with the cause on the next line. A
// repeated name gets a number.
func parse(in io.Reader) (r result) {
	seen := map[string]int{}
	add := func(name string, ok bool) {
		if seen[name]++; seen[name] > 1 {
			name = fmt.Sprintf("%s #%d", name, seen[name])
		}
		r.tests = append(r.tests, test{name: name, ok: ok})
	}
	sc := bufio.NewScanner(in)
	sc.Buffer(nil, 64<<20)
	why := false
	for sc.Scan() {
		line := strings.TrimSpace(ansiColor.ReplaceAllString(sc.Text(), ""))
		if why {
			r.tests[len(r.tests)-1].reason, why = line, false
		}
		status, rest, ok := strings.Cut(line, "]: ")
		if !ok {
			continue
		}
		switch status {
		case "[ok":
			add(duration.ReplaceAllString(rest, ""), true)
		case "[err":
			add(inFile.ReplaceAllString(rest, ""), false)
			why = true
		case "[exception", "[TIMEOUT":
			r.broken = rest
		}
	}
	return r
}

//go:embed known.txt
var knownText string

// known has the reasons for tests that the bundled node does not pass, by "UNIT | TEST".
func known(text string) (map[string]string, error) {
	out := map[string]string{}
	for i, line := range strings.Split(text, "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		f := strings.SplitN(line, " | ", 3)
		if len(f) != 3 {
			return nil, fmt.Errorf("known.txt:%d: want UNIT | TEST | REASON", i+1)
		}
		out[f[0]+" | "+f[1]] = f[2]
	}
	return out, nil
}

// skipped returns the tests of a unit that would block all later ones. Their reasons in known.txt start with "not run: ".
func skipped(unit string) (names []string) {
	reasons, err := known(knownText)
	if err != nil {
		return nil // report returns the error
	}
	for _, test := range slices.Sorted(maps.Keys(reasons)) {
		if name, ok := strings.CutPrefix(test, unit+" | "); ok && strings.HasPrefix(reasons[test], "not run: ") {
			names = append(names, name)
		}
	}
	return names
}

// report prints a table of the units, then every test that only Redis passes. It is ok if known.txt explains all of them and
// nothing else.
func report(w io.Writer, units []string, servers []*server) (ok bool, err error) {
	tw := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprint(tw, "\t")
	for _, s := range servers {
		fmt.Fprintf(tw, "%s\t", s.name)
	}
	fmt.Fprintln(tw)
	total := make([]int, len(servers))
	for i, u := range units {
		fmt.Fprintf(tw, "%s\t", u)
		for j, s := range servers {
			total[j] += s.results[i].passed()
			fmt.Fprintf(tw, "%d\t", s.results[i].passed())
		}
		fmt.Fprintln(tw)
	}
	fmt.Fprint(tw, "passed\t")
	for _, n := range total {
		fmt.Fprintf(tw, "%d\t", n)
	}
	fmt.Fprintln(tw)
	if err := tw.Flush(); err != nil || len(servers) < 2 {
		return true, err
	}
	reasons, err := known(knownText)
	if err != nil {
		return false, err
	}
	ok = true
	for i, u := range units {
		absent := 0
		for _, t := range servers[0].results[i].tests {
			if !t.ok {
				continue
			}
			reason, explained := reasons[u+" | "+t.name]
			got := servers[1].results[i].find(t.name)
			switch {
			case got != nil && got.ok && explained:
				ok = false
				fmt.Fprintf(w, "\n%s | %s\n  passes: delete its line in known.txt\n", u, t.name)
			case got == nil && !explained:
				ok = false
				absent++
			case got != nil && !got.ok && !explained:
				ok = false
				fmt.Fprintf(w, "\n%s | %s\n  %s\n", u, t.name, got.reason)
			case explained:
				fmt.Fprintf(w, "\n%s | %s\n  known: %s\n", u, t.name, reason)
			}
		}
		if absent > 0 {
			fmt.Fprintf(w, "\n%s: %d tests not reached: %s\n", u, absent, cmp.Or(servers[1].results[i].broken, "they were left out"))
		}
	}
	return ok, nil
}
