package vocabulary

import (
	"context"
	_ "embed" // the samples
	"encoding/binary"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/answer/payload"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// This file asks a server for the DUMP payloads of small values, and makes the rows that RESTORE damaged copies of those payloads.

//go:embed samples.txt
var samplesText string

// sample is a small value of one type and encoding, with the commands that build it. It is a paragraph of samples.txt.
type sample struct {
	name, valueType string
	commands        [][]string
}

var samples = sync.OnceValue(func() (all []sample) {
	for _, paragraph := range strings.Split(strings.TrimSpace(samplesText), "\n\n")[1:] {
		lines := strings.Split(paragraph, "\n")
		var s sample
		s.name, s.valueType, _ = strings.Cut(lines[0], " ")
		for _, line := range lines[1:] {
			s.commands = append(s.commands, strings.Fields(line))
		}
		all = append(all, s)
	}
	return all
})

// settings returns the sample's CONFIG commands as steps, which a sheet sends to its node before it restores the sample.
func (s sample) settings() (steps string) {
	for _, command := range s.commands {
		if command[0] == "CONFIG" {
			steps += "a " + matrix.Spell(command) + "\n----\n\n"
		}
	}
	return steps
}

// standalone is a node that accepts keys as soon as it has started. A node in cluster mode would wait two seconds first.
var standalone = oracle.NodeSpec{Name: "probe", Shared: true, Directives: [][2]string{{"cluster-enabled", "no"}}}

// payloadsOf returns a server's DUMP payload of each sample, by the sample's name. It leaves out a sample if the server refuses one of the commands
// that build the sample's value.
func payloadsOf(ctx context.Context, d oracle.Driver) map[string]payload.Payload {
	ctx = register.Probing(ctx, "the probe of payloads", func(ctx context.Context, d oracle.Driver) { payloadsOf(ctx, d) })
	n, err := d.Start(ctx, standalone)
	if err != nil {
		return nil // the other build may still supply the payloads
	}
	defer func() { _ = n.Stop() }() // the driver's Close reports a node that is left over
	do, found := sessionOf(ctx, n), map[string]payload.Payload{}
	for _, s := range samples() {
		replies := do(slices.Concat([][]string{{"DEL", matrix.Key}}, s.commands, [][]string{{"DUMP", matrix.Key}})...)
		if p, _ := payload.Read(replies[len(replies)-1].Str); p.Intact && !s.isRefused(replies[1:]) {
			p.Body = steady(p.Body, time.Now())
			found[s.name] = p
		}
	}
	return found
}

func (s sample) isRefused(replies []resp.Value) bool {
	for i, command := range s.commands {
		if replies[i].IsError() && command[0] != "CONFIG" {
			return true
		}
	}
	return false
}

// fixedTime, in milliseconds, replaces the timestamps in a sample's DUMP payload, so that the payload is the same in each run.
const fixedTime = 1_700_000_000_000

// steady removes from the body of a sample's payload what depends on the clock or on the order of a hash table, so that each run sends the same
// payloads.
func steady(body string, now time.Time) string {
	if first, second := strings.Index(body, "m1"), strings.Index(body, "m2"); 0 <= second && second < first {
		body = strings.NewReplacer("m1", "m2", "m2", "m1").Replace(body)
	}
	b := []byte(body)
	for rest := b; len(rest) >= 8; rest = rest[1:] {
		if age := now.UnixMilli() - int64(binary.LittleEndian.Uint64(rest)); -time.Hour.Milliseconds() < age && age < time.Hour.Milliseconds() {
			binary.LittleEndian.PutUint64(rest, fixedTime)
		}
	}
	return string(b)
}

// rows returns the rows of a sheet that RESTORE a sample: checked for a server that validates payloads, and unchecked for a server that does not.
// Each distinct payload of the two builds has a row in both lists. A row's first call restores the intact payload, and its other calls restore
// damaged copies. All payloads get the older of the builds' RDB versions, which both accept.
func (s sample) rows(both [2]tables) (checked, unchecked []*matrix.Row) {
	var bodies []string
	var versions []uint16
	for _, t := range both {
		if p, has := t.payloads[s.name]; has {
			bodies, versions = append(bodies, p.Body), append(versions, p.Version)
		}
	}
	slices.Sort(bodies)
	for _, body := range slices.Compact(bodies) {
		p := payload.Payload{Body: body, Version: slices.Min(versions)}
		kept := matrix.Row{Name: "RESTORE", Type: s.valueType, Options: 1, Traits: matrix.Live | matrix.Writes | matrix.Unsafe}
		dropped := kept
		kept.Traits |= matrix.ReadsBack
		for _, damaged := range append([]payload.Payload{p}, p.Damaged()...) {
			kept.Calls = append(kept.Calls, []string{"RESTORE", matrix.Key, "0", damaged.Sealed()})
			dropped.Calls = append(dropped.Calls, []string{"RESTORE", matrix.Key, "1", damaged.Sealed(), "ABSTTL"})
		}
		checked, unchecked = append(checked, &kept), append(unchecked, &dropped)
	}
	return checked, unchecked
}
