package main

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/harness/calibrate"
	"github.com/slotdiff/slotdiff/harness/calibrate/planted"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/oracle/bundled"
	"github.com/slotdiff/slotdiff/oracle/rundir"
)

// reached is what a case does to the sound node.
type reached struct {
	sites []byte // byte n is 1 where it reaches place n
	tapes string // folder with what its nodes were told
}

// tapesFolder is where runs keep what each case does to the program with the mutants. What belongs to another program goes.
func (m *mutation) tapesFolder() (string, error) {
	dir := filepath.Dir(m.kept)
	text, err := os.ReadFile(m.exe)
	if err != nil {
		return "", err
	}
	sum := sha256.Sum256(text)
	tapes := filepath.Join(dir, hex.EncodeToString(sum[:6]))
	list, err := filepath.Glob(filepath.Join(dir, "*"))
	for _, old := range list {
		if old != tapes && old != m.kept {
			err = errors.Join(err, os.RemoveAll(old))
		}
	}
	return tapes, err
}

// reach learns what each case reaches. Those that were not played before by the same program are played once. Where
// one process marks what it reaches, one case is played at a time.
func (m *mutation) reach(ctx context.Context, size int) (err error) {
	dir, _, err := rundir.OpenOnDisk()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, dir.Close()) }()
	tapes, err := m.tapesFolder()
	if err != nil {
		return err
	}
	m.reached = map[string]*reached{}
	var missing []*scenario.Case
	for _, i := range suite.LongestFirst(m.cases) {
		k := m.cases[i]
		r := &reached{tapes: filepath.Join(tapes, digestOf([]*scenario.Case{k}))}
		if r.sites, err = os.ReadFile(filepath.Join(r.tapes, "sites")); err != nil {
			missing = append(missing, k)
		}
		m.reached[k.Name()] = r
	}
	next := make(chan *scenario.Case)
	var (
		mu     sync.Mutex
		wg     sync.WaitGroup
		broken []error
	)
	for i := range min(len(missing), 8*runtime.NumCPU()) {
		wg.Go(func() {
			if err := m.reachSome(ctx, filepath.Join(dir.Path(), fmt.Sprintf("reach-%d", i)), size, next); err != nil {
				mu.Lock()
				defer mu.Unlock()
				broken = append(broken, err)
			}
			for range next { // what a broken one leaves is not played
			}
		})
	}
	for _, k := range missing {
		next <- k
	}
	close(next)
	wg.Wait()
	return cmp.Or(ctx.Err(), errors.Join(broken...))
}

// reachSome plays cases one by one, on nodes of its own.
func (m *mutation) reachSome(ctx context.Context, dir string, size int, cases <-chan *scenario.Case) (err error) {
	tapes, file := filepath.Join(dir, "tapes"), filepath.Join(dir, "sites")
	if err := os.MkdirAll(tapes, 0o700); err != nil {
		return err
	}
	zero := make([]byte, size)
	if err := os.WriteFile(file, zero, 0o600); err != nil {
		return err
	}
	f, err := os.OpenFile(file, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	node, err := bundled.OpenProgram(ctx, m.exe, []string{planted.ReachEnv + "=" + file, planted.TapeEnv + "=" + tapes}, nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, node.Close()) }()
	for k := range cases {
		if _, err := f.WriteAt(zero, 0); err != nil {
			return err
		}
		m.play(ctx, subject{Driver: node}, []*scenario.Case{k})
		if ctx.Err() != nil {
			return nil
		}
		r := m.reached[k.Name()]
		r.sites = make([]byte, size)
		if _, err := f.ReadAt(r.sites, 0); err != nil {
			return err
		}
		if err := r.keep(tapes); err != nil {
			return err
		}
	}
	return nil
}

// keep moves the tapes of a case that was played to where they stay. The sites come last: with them it is complete.
func (r *reached) keep(from string) error {
	if err := os.MkdirAll(r.tapes, 0o755); err != nil {
		return err
	}
	list, err := filepath.Glob(filepath.Join(from, "*"))
	if err != nil {
		return err
	}
	for _, name := range list {
		text, err := os.ReadFile(name) // the folders may lie on different file systems
		if err == nil {
			err = os.WriteFile(filepath.Join(r.tapes, filepath.Base(name)), text, 0o600)
		}
		if err = errors.Join(err, os.Remove(name)); err != nil {
			return err
		}
	}
	return os.WriteFile(filepath.Join(r.tapes, "sites"), r.sites, 0o600)
}

// candidates yields, in batches, the cases that might kill a mutant. Cases in which it changes a reply to a client are yielded as
// soon as they are found, so most mutants are killed after a few tapes. Cases in which it changes nothing are left out.
func (m *mutation) candidates(ctx context.Context, mutant *calibrate.Mutant, number int, cases []*scenario.Case) iter.Seq2[[]*scenario.Case, error] {
	return func(yield func([]*scenario.Case, error) bool) {
		if !mutant.InCore() {
			yield(cases, nil)
			return
		}
		var by [replyDiffers + 1][]*scenario.Case
		for rest, size := cases, 4; len(rest) > 0; size = min(2*size, 64) {
			folders := make([]string, min(size, len(rest)))
			for i := range folders {
				folders[i] = m.reached[rest[i].Name()].tapes
			}
			differ, err := m.player.ask(ctx, number, folders)
			if err != nil {
				yield(nil, err)
				return
			}
			if differ == nil { // the mutant hangs or ends the process
				by[replyDiffers], rest = rest, nil
			}
			for i, d := range differ {
				by[d] = append(by[d], rest[i])
			}
			if !yield(by[replyDiffers], nil) {
				return
			}
			by[replyDiffers], rest = nil, rest[len(differ):]
			if m.limit >= 0 && len(by[actionDiffers])+len(by[timesDiffer]) > 32*m.limit {
				break // far more than may run; a better candidate is not worth the search
			}
		}
		rest := append(by[actionDiffers], by[timesDiffer]...)
		likely := map[string]bool{}
		for _, k := range rest {
			likely[k.Name()] = seesMoreThanReplies(k)
		}
		yield(append(only(rest, likely, true), only(rest, likely, false)...), nil)
	}
}

// seesMoreThanReplies reports whether a case waits for packets or pushes, or reads nodes.conf.
func seesMoreThanReplies(k *scenario.Case) bool {
	for _, st := range k.Steps() {
		if text := st.Text(); strings.Contains(text, " recv ") || strings.HasSuffix(text, " conf") {
			return true
		}
	}
	return false
}
