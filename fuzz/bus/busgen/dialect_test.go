package busgen

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// framesOf returns what the episodes of some seeds send, with the coverage that they reach.
func framesOf(o Options, seeds uint64) (ops []Op, tokens map[string]bool) {
	tokens = map[string]bool{}
	for seed := range seeds {
		e := o.Episode(seed)
		ops = append(ops, slices.DeleteFunc(e.Ops, func(op Op) bool { return op.Do != DoSend || len(op.Frame) == 0 })...)
		for token := range e.Tokens {
			tokens[token] = true
		}
	}
	return ops, tokens
}

func TestEpisodesInValkeysDialect(t *testing.T) {
	ops, tokens := framesOf(Options{Dialect: bus.Valkey}, 6)
	for _, want := range []string{
		"light:PUBLISH:accept", "light:PUBLISHSHARD:accept", "light:MODULE:accept", "light:PING:ignore", "rule:length-below-light-header",
	} {
		if !tokens[want] {
			t.Errorf("no episode reaches %s", want)
		}
	}
	exts := map[bus.ExtType]bool{}
	for _, op := range ops {
		if p, err := bus.Valkey.Parse(op.Frame); err == nil && !p.Light && p.Type.Gossips() {
			for _, e := range p.Body.(*bus.Ping).Exts {
				exts[e.Type] = true
			}
		}
	}
	for _, e := range valkeyExts.Exts {
		if !exts[e] {
			t.Errorf("no packet has the extension %s", bus.Valkey.ExtName(e))
		}
	}
}

// Valkey may know a sender that the model has dropped. No compared packet forgets its own sender, and some still forget another actor.
func TestNoSenderForgetsItselfInValkeysDialect(t *testing.T) {
	longtest.Slow(t)
	ops, _ := framesOf(Options{Dialect: bus.Valkey}, 40)
	var own, others int
	for _, op := range ops {
		p, err := bus.Valkey.Parse(op.Frame)
		if err != nil || p.Light || !p.Type.Gossips() {
			continue
		}
		ping := p.Body.(*bus.Ping)
		for i, ext := range ping.Exts {
			switch id, _, ok := ping.ExtForgotten(i); {
			case !ok || ext.Type != bus.ExtForgotten || actorOf(id) < 0:
			case id == p.Sender || actorOf(id) == op.Link.Actor:
				own++
			default:
				others++
			}
		}
	}
	if own > 0 || others == 0 {
		t.Errorf("%d packets forget their sender, and %d another actor", own, others)
	}
}

func TestWhatDialectsShare(t *testing.T) {
	for text, want := range map[[2]string]bool{
		{"PING", "ext shardid a"}:     true,
		{"PING ver=2"}:                true,
		{"PING truncate=100"}:         true,
		{"PING totlen=9"}:             true,
		{"PING", "ext secret a"}:      false,
		{"PING", "ext zone a"}:        false,
		{"PING totlen=8"}:             false,
		{"PING totlen=9 truncate=13"}: false,
		{"PUBLISH header=light"}:      false,
		{"PING type=TYPE32768"}:       false,
	} {
		frame, err := bus.Build(Template(ActorP), strings.Fields(text[0]), text[1:])
		if err != nil || sameInBoth(frame) != want {
			t.Errorf("%q: %v, want the same in both: %v", text, err, want)
		}
	}
	if e := (Options{Shared: true}).Episode(1); e.Held[otherDialect] == 0 {
		t.Errorf("an episode for both dialects holds back only %v", e.Held)
	}
}
