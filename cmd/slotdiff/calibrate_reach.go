package main

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"sync"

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

// tapesFolder is where runs keep what each case does to the program with the faults. What belongs to another program goes.
func (c *calibration) tapesFolder() (string, error) {
	dir := filepath.Dir(c.kept)
	text, err := os.ReadFile(c.exe)
	if err != nil {
		return "", err
	}
	sum := sha256.Sum256(text)
	tapes := filepath.Join(dir, hex.EncodeToString(sum[:6]))
	list, err := filepath.Glob(filepath.Join(dir, "*"))
	for _, old := range list {
		if old != tapes && old != c.kept {
			err = errors.Join(err, os.RemoveAll(old))
		}
	}
	return tapes, err
}

// reach learns what each case reaches. Those that were not played before by the same program are played once. Where
// one process marks what it reaches, one case is played at a time.
func (c *calibration) reach(ctx context.Context, size int) (err error) {
	dir, _, err := rundir.OpenOnDisk()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, dir.Close()) }()
	tapes, err := c.tapesFolder()
	if err != nil {
		return err
	}
	c.reached = map[string]*reached{}
	var missing []*scenario.Case
	for _, i := range suite.LongestFirst(c.cases) {
		k := c.cases[i]
		r := &reached{tapes: filepath.Join(tapes, digestOf([]*scenario.Case{k}))}
		if r.sites, err = os.ReadFile(filepath.Join(r.tapes, "sites")); err != nil {
			missing = append(missing, k)
		}
		c.reached[k.Name()] = r
	}
	next := make(chan *scenario.Case)
	var (
		mu     sync.Mutex
		wg     sync.WaitGroup
		broken []error
	)
	for i := range min(len(missing), 8*runtime.NumCPU()) {
		wg.Go(func() {
			if err := c.reachSome(ctx, filepath.Join(dir.Path(), fmt.Sprintf("reach-%d", i)), size, next); err != nil {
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
func (c *calibration) reachSome(ctx context.Context, dir string, size int, cases <-chan *scenario.Case) (err error) {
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
	node, err := bundled.OpenProgram(ctx, c.exe, []string{planted.ReachEnv + "=" + file, planted.TapeEnv + "=" + tapes}, nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, node.Close()) }()
	for k := range cases {
		if _, err := f.WriteAt(zero, 0); err != nil {
			return err
		}
		c.play(ctx, subject{Driver: node}, []*scenario.Case{k})
		if ctx.Err() != nil {
			return nil
		}
		r := c.reached[k.Name()]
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

// keepIn keeps the program and its tapes below dir, for later runs.
func (c *calibration) keepIn(dir string) (err error) {
	if c.kept, err = filepath.Abs(filepath.Join(dir, "build")); err != nil {
		return err
	}
	return os.MkdirAll(c.kept, 0o755)
}

// affected returns the cases that reach a fault's code. For a fault in the core, it must also change their tapes.
func (c *calibration) affected(ctx context.Context, number int) (out []*scenario.Case, err error) {
	for _, k := range c.cases {
		r := c.reached[k.Name()]
		if r.sites[number] == 0 {
			continue
		}
		if c.inCore[number-1] {
			differ, err := c.player.ask(ctx, number, []string{r.tapes})
			if err != nil || differ == nil { // nil: the fault hangs or ends the player
				return c.cases, err
			}
			if differ[0] == 0 {
				continue
			}
		}
		out = append(out, k)
	}
	return out, nil
}
