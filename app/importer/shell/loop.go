package shell

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

func (sh *Shell) loop(c *syntax.ForClause, s streams) error {
	if len(c.Do) == 0 {
		return nil
	}
	if each, ok := c.Loop.(*syntax.WordIter); ok {
		values, err := sh.values(each.Items)
		if err != nil {
			return err
		}
		for value := range values {
			if err != nil || sh.endsLoop(s) {
				break
			}
			sh.variables.setString(each.Name.Value, value)
			err = sh.statements(c.Do, s)
		}
		return err
	}
	counted := c.Loop.(*syntax.CStyleLoop) // the only other kind
	evaluate := func(x syntax.ArithmExpr) (int, error) {
		if x == nil {
			return 1, nil
		}
		return expand.Arithm(sh.config(), x)
	}
	_, err := evaluate(counted.Init)
	for err == nil {
		var more int
		if more, err = evaluate(counted.Cond); more == 0 || err != nil || sh.endsLoop(s) {
			break
		}
		if err = sh.statements(c.Do, s); err == nil {
			_, err = evaluate(counted.Post)
		}
	}
	return err
}

// endsLoop reports whether a loop must stop early, because it has produced enough commands or reached a limit on steps or text. What follows the loop
// still runs, such as the program that reads the loop's output from a pipe.
func (sh *Shell) endsLoop(s streams) bool {
	switch {
	case sh.commands > sh.Room, s.out != nil && sh.commands+s.out.commands > sh.Room:
		sh.Cut = true
	case sh.steps >= maxSteps, sh.size > maxText:
		sh.Note(errTooLong.Error())
	default:
		return false
	}
	return true
}

// fields expands the words of a command or an array.
func (sh *Shell) fields(words []*syntax.Word) (list []string, err error) {
	values, err := sh.values(words)
	if err != nil {
		return nil, err
	}
	for value := range values {
		if len(list) == maxSteps {
			sh.Note(errTooLong.Error())
			break
		}
		list = append(list, value)
		sh.size += len(value) + 1
	}
	return list, nil
}

// values expands words. The numbers of a range such as {1..1000000} are generated only as they are read, so a loop that stops early stays cheap.
func (sh *Shell) values(words []*syntax.Word) (iter.Seq[string], error) {
	var parts []iter.Seq[string]
	for _, w := range words {
		syntax.Walk(w, sh.nameUnset)
		if r, ok := sh.rangeOf(w); ok {
			parts = append(parts, r.all)
			continue
		}
		var list []string
		for field, err := range expand.FieldsSeq(sh.config(), w) {
			if err != nil && len(list) == 0 {
				return nil, fmt.Errorf("skipped: %w", err)
			}
			if err != nil { // the library limits the size of a brace expansion
				sh.Note(errTooLong.Error())
				break
			}
			list = append(list, brackets.Replace(field))
		}
		parts = append(parts, slices.Values(list))
	}
	return func(yield func(string) bool) {
		for _, part := range parts {
			for value := range part {
				if !yield(value) {
					return
				}
			}
		}
	}, nil
}

// numbers is a range of numbers. Each is padded with zeros to width, and put between before and after, as in key:{01..10}:x. The zero value is empty.
type numbers struct {
	first, step, last int64
	width             int
	before, after     string
}

func (r numbers) all(yield func(string) bool) {
	for i := r.first; r.step > 0 && i <= r.last || r.step < 0 && i >= r.last; i += r.step {
		if !yield(fmt.Sprintf("%s%0*d%s", r.before, r.width, i, r.after)) {
			return
		}
	}
}

// lines returns what seq prints. It stops after maxSteps+1 numbers, which is one more than [Shell.fields] accepts, so that the cut is noticed there.
func (r numbers) lines() string {
	var b strings.Builder
	count := 0
	for value := range r.all {
		if count > maxSteps {
			break
		}
		b.WriteString(value + "\n")
		count++
	}
	return b.String()
}

var (
	// braceRange captures the five parts of "key:{1..9..2}:x".
	braceRange = lazyre.New(`^([\w:.-]*)\{(-?\d{1,18})\.\.(-?\d{1,18})(?:\.\.-?(\d{1,18}))?\}([\w:.-]*)$`)
	padded     = lazyre.New(`^-?0\d`)
)

// rangeOf returns the numbers of a word such as {1..9} or $(seq $n).
func (sh *Shell) rangeOf(w *syntax.Word) (r numbers, ok bool) {
	if m := braceRange.FindStringSubmatch(w.Lit()); m != nil {
		number := func(text string) int64 {
			n, _ := strconv.ParseInt(text, 10, 64) // only a missing step fails
			return n
		}
		r = numbers{first: number(m[2]), step: cmp.Or(number(m[4]), 1), last: number(m[3]), before: m[1], after: m[5]}
		if r.first > r.last {
			r.step = -r.step
		}
		if padded.MatchString(m[2]) || padded.MatchString(m[3]) {
			r.width = max(len(m[2]), len(m[3]))
		}
		return r, true
	}
	sub, ok := w.Parts[0].(*syntax.CmdSubst)
	if !ok || len(w.Parts) > 1 || len(sub.Stmts) != 1 || len(sub.Stmts[0].Redirs) > 0 {
		return r, false
	}
	call, ok := sub.Stmts[0].Cmd.(*syntax.CallExpr)
	if !ok || len(call.Args) == 0 || call.Args[0].Lit() != "seq" {
		return r, false
	}
	// Expand with a copy of the variables, so that side effects do not happen twice: a word that turns out not to be a range is expanded again.
	args, err := expand.Fields(&expand.Config{Env: maps.Clone(sh.variables)}, call.Args[1:]...)
	if err != nil {
		return r, false
	}
	return seq(args)
}

func seq(args []string) (r numbers, ok bool) {
	var n []int64
	for _, arg := range args {
		value, err := strconv.ParseInt(arg, 10, 32)
		if err != nil {
			return r, false
		}
		n = append(n, value)
	}
	switch len(n) {
	case 1:
		return numbers{first: 1, step: 1, last: n[0]}, true
	case 2:
		return numbers{first: n[0], step: 1, last: n[1]}, true
	case 3:
		return numbers{first: n[0], step: n[1], last: n[2]}, true
	}
	return r, false
}
