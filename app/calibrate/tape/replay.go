package tape

import (
	"bufio"
	"encoding/json"
	"errors"
	"hash/maphash"
	"io"
	"math/rand/v2"
	"path/filepath"

	"github.com/slotdiff/slotdiff/node/cluster"
)

// Question asks how much a fault changes the tapes in each of some directories.
type Question struct {
	Fault   int
	Folders []string
}

// Difference is how much a fault shows in a tape.
type Difference int

// The differences.
const (
	None  Difference = iota
	Times            // only in timestamps or gossip
	Plain            // in what the node does
	Asked            // in a reply to a client
)

// Serve answers questions, one line of JSON each. choose selects this process's fault, or none for 0.
func Serve(in io.Reader, out io.Writer, choose func(fault int)) error {
	known := map[string][]*tape{}
	enc := json.NewEncoder(out)
	for dec := json.NewDecoder(bufio.NewReader(in)); ; {
		var q Question
		if err := dec.Decode(&q); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		differ := make([]Difference, len(q.Folders))
		for i, dir := range q.Folders {
			tapes, ok := known[dir]
			if !ok {
				var err error
				choose(0)
				if tapes, err = loadDir(dir); err != nil {
					return err
				}
				known[dir] = tapes
			}
			choose(q.Fault)
			for _, t := range tapes {
				differ[i] = max(differ[i], t.compare())
			}
		}
		if err := enc.Encode(differ); err != nil {
			return err
		}
	}
}

func loadDir(dir string) ([]*tape, error) {
	names, err := filepath.Glob(filepath.Join(dir, "*.tape"))
	if err != nil {
		return nil, err
	}
	tapes := make([]*tape, len(names))
	for i, name := range names {
		if tapes[i], err = load(name); err != nil {
			return nil, err
		}
		t := tapes[i]
		t.run(func(_ int, now effects) bool {
			t.clean = append(t.clean, now)
			return true
		})
	}
	return tapes, nil
}

// compare returns how much the selected fault changes the tape's effects. A panic counts as the greatest difference.
func (t *tape) compare() (d Difference) {
	defer func() {
		if recover() != nil {
			d = Asked
		}
	}()
	t.run(func(i int, now effects) bool {
		switch was := t.clean[i]; {
		case now.plain != was.plain && t.ops[i].asks():
			d = Asked
		case now.plain != was.plain:
			d = max(d, Plain)
		case now != was:
			d = max(d, Times)
		}
		return d < Asked
	})
	return d
}

// recorded repeats the recorded random numbers and verdicts, and makes up more when they run out.
type recorded struct {
	draws    []uint64
	verdicts []cluster.Response
	more     rand.PCG
}

func (a *recorded) Uint64() uint64 {
	if len(a.draws) == 0 {
		return a.more.Uint64()
	}
	x := a.draws[0]
	a.draws = a.draws[1:]
	return x
}

func (a *recorded) Decide(*cluster.Suspect) cluster.Response {
	if len(a.verdicts) == 0 {
		return cluster.Defend
	}
	v := a.verdicts[0]
	a.verdicts = a.verdicts[1:]
	return v
}

// run replays the tape on a new core. each receives the effects of every op, and returns whether to continue.
func (t *tape) run(each func(i int, now effects) bool) {
	if t.first == nil {
		return
	}
	a := &recorded{draws: t.draws, verdicts: t.verdicts}
	cfg := cluster.Config{Rand: a, Now: t.first.Now, Saved: t.first.Saved, Settings: t.first.Settings, LogLevel: cluster.LevelWarning + 1}
	if t.first.Judged {
		cfg.Judge = a
	}
	n, err := cluster.New(cfg)
	if err != nil {
		panic(err) // it succeeded when the tape was recorded
	}
	h := &digest{Node: n}
	for i := range t.ops {
		if !each(i, h.effects(&t.ops[i])) {
			return
		}
	}
}

var seed = maphash.MakeSeed()
