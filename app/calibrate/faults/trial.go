package faults

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"
	"text/tabwriter"
)

// Verdict says whether the cases caught a mutant.
type Verdict string

// The verdicts.
const (
	Killed    Verdict = "killed"    // a case failed
	Survived  Verdict = "survived"  // cases reach it, and all pass
	Unreached Verdict = "unreached" // no case reaches it
	Undecided Verdict = "undecided" // the limit on cases was reached before one failed
	NoEffect  Verdict = "no effect" // it is listed in noeffect.txt
)

// Trial is a mutant and its verdict.
type Trial struct {
	Mutant
	Verdict Verdict `json:"verdict"`
	Case    string  `json:"case,omitempty"`  // the case that killed it
	Title   string  `json:"title,omitempty"` // what that case saw
	Played  int     `json:"played"`
	// Body is a digest of the changed function, and Cases one of all cases. A verdict holds until the function changes, and a miss only
	// until the cases change.
	Body  string `json:"body"`
	Cases string `json:"cases,omitempty"`
}

// SelectMutants returns the numbers, from 1, of the mutants that match any pattern: a file, a directory or a function. No pattern selects
// all. A pattern that matches nothing is an error.
func SelectMutants(all []Mutant, patterns []string) ([]int, error) {
	hit := make([]bool, len(all))
	for _, p := range patterns {
		found := false
		for i := range all {
			m := &all[i]
			if p == m.File || path.Dir(m.File) == strings.TrimSuffix(p, "/") || p == m.Func || strings.HasSuffix(m.Func, "."+p) {
				hit[i], found = true, true
			}
		}
		if !found {
			return nil, fmt.Errorf("pattern %q matches none of %d mutants; want a file, a directory or a function in %s",
				p, len(all), strings.Join(Mutated, ", "))
		}
	}
	var out []int
	for i := range all {
		if hit[i] || len(patterns) == 0 {
			out = append(out, i+1)
		}
	}
	return out, nil
}

// Trials is a file with one trial per line, from which a run resumes.
type Trials struct {
	file  *os.File
	known map[string]Trial
	cases string
}

// OpenTrials reads a file and opens it for appending. cases is the digest of the cases that will run.
func OpenTrials(name, cases string) (*Trials, error) {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return nil, err
	}
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	t := &Trials{f, map[string]Trial{}, cases}
	in := bufio.NewReader(f)
	size := int64(0)
	for n := 1; ; n++ {
		line, err := in.ReadBytes('\n')
		if errors.Is(err, io.EOF) { // drop a last line that was cut short
			return t, f.Truncate(size)
		}
		size += int64(len(line))
		if err != nil {
			return nil, errors.Join(err, f.Close())
		}
		var trial Trial
		if err := json.Unmarshal(line, &trial); err != nil {
			return nil, errors.Join(fmt.Errorf("%s:%d: %w", name, n, err), f.Close())
		}
		t.known[trial.Key()] = trial
	}
}

// Get returns the last trial of a mutant, and whether its verdict still holds.
func (t *Trials) Get(m *Mutant) (Trial, bool) {
	old, ok := t.known[m.Key()]
	return old, ok && old.Body == m.body && (old.Cases == "" || old.Cases == t.cases)
}

// Put appends a trial.
func (t *Trials) Put(trial Trial) error {
	if trial.Body = trial.body; trial.Verdict != Killed {
		trial.Cases = t.cases
	}
	t.known[trial.Key()] = trial
	line, err := json.Marshal(trial)
	if err == nil {
		_, err = t.file.Write(append(line, '\n'))
	}
	return err
}

// Close closes the file.
func (t *Trials) Close() error { return t.file.Close() }

// WriteTrials prints how many mutants of each file were killed.
func WriteTrials(w io.Writer, list []Trial) error {
	var files []string
	counts := map[string]map[Verdict]int{}
	total := map[Verdict]int{}
	for i := range list {
		t := &list[i]
		if counts[t.File] == nil {
			counts[t.File] = map[Verdict]int{}
			files = append(files, t.File)
		}
		counts[t.File][t.Verdict]++
		total[t.Verdict]++
	}
	tw := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(tw, "killed\tsurvived\tunreached\tno effect\tmissed\t  file")
	row := func(name string, n map[Verdict]int) {
		missed := n[Survived] + n[Unreached]
		fmt.Fprintf(tw, "%d\t%d\t%d\t%d\t%s\t  %s\n", n[Killed], n[Survived], n[Unreached], n[NoEffect], percent(missed, missed+n[Killed]), name)
	}
	for _, f := range files {
		row(f, counts[f])
	}
	row("all", total)
	if n := total[Undecided]; n > 0 {
		fmt.Fprintf(tw, "\n%d undecided: the table leaves them out, so its rates are not estimates\n", n)
	}
	return tw.Flush()
}
