package puppet

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Template describes the puppet in every packet that it builds.
type Template struct {
	Header bus.Header
	// Exts are the extension lines (bus text form) of every PING, PONG and MEET.
	Exts []string
	// AutoPong answers each PING and MEET with a PONG on the link it came on.
	AutoPong bool
	// Dialect names the flags and extensions of received packets.
	Dialect bus.Dialect

	noSecret bool // see [Config.NoSecret]
}

// NewTemplate returns a master without slots that announces its ports, but no address or extensions.
func NewTemplate(id bus.ID, busPort uint16) Template {
	var t Template
	copy(t.Header.Sig[:], bus.Signature)
	t.Header.Ver = bus.Version
	t.Header.Sender = id
	t.Header.Port = busPort - bus.PortIncrement
	t.Header.CPort = busPort
	t.Header.Flags = bus.FlagMaster | bus.FlagMyself
	return t
}

// Word is a word of the puppet's template, for generated documentation.
type Word struct{ Key, Doc string }

// templateWord is a word with its effect on a template.
type templateWord struct {
	Word
	set func(t *Template, value string) error
}

// words are those of [Puppet.Set] besides the header words of wire/bus.
var words = slices.Concat([]templateWord{
	{Word{"id", "the puppet's node id; the same as sender"}, func(t *Template, v string) error {
		_, err := bus.SetHeader(&t.Header, "sender", v)
		return err
	}},
	{Word{"role", "master (and replicaof=-) or replica: sets the two role flags"}, setRole},
}, extensionWords(), []templateWord{
	{Word{"dialect", "valkey: announce what a Valkey node does (the flags extensions, light_publish and light_module, and " +
		"mflags=ext), and print received packets with its names; redis: do neither"}, setDialect},
	{Word{"auto", "pong: answer PING and MEET; off: answer nothing"}, setAuto},
})

// Words lists every word that [Puppet.Set] accepts.
func Words() []Word {
	var all []Word
	for _, w := range words {
		all = append(all, w.Word)
	}
	for _, w := range bus.HeaderWords() {
		all = append(all, Word(w))
	}
	return all
}

// Set changes the template with key=value words of [Words]. On an error, which names the word, nothing changes.
func (p *Puppet) Set(words ...string) error {
	p.answering.Lock()
	defer p.answering.Unlock()
	p.mu.Lock()
	defer p.mu.Unlock()
	changed := p.tmpl
	err := changed.Set(words...)
	if err == nil {
		err = p.cfg.Guard.Frame(changed.Header.Append(nil))
	}
	if err != nil {
		return p.errorf("", "%w", err)
	}
	p.tmpl = changed
	return nil
}

// Set is [Puppet.Set] of a template alone.
func (t *Template) Set(words ...string) error {
	changed := *t
	changed.Exts = slices.Clone(t.Exts)
	for _, word := range words {
		if err := changed.set(word); err != nil {
			return fmt.Errorf("word %q: %w", word, err)
		}
	}
	*t = changed
	return nil
}

// Template returns a copy of the current template.
func (p *Puppet) Template() Template {
	p.mu.Lock()
	defer p.mu.Unlock()
	t := p.tmpl
	t.Exts = slices.Clone(t.Exts)
	return t
}

// ID is the node id that the puppet announces now.
func (p *Puppet) ID() bus.ID { return p.Template().Header.Sender }

// Build makes a packet from the template: words and lines are those of [bus.Build]. The extensions
// of the template come before those of the lines.
func (p *Puppet) Build(words, lines []string) ([]byte, error) {
	t := p.Template()
	b, err := t.Build(words, lines)
	if err != nil {
		return nil, p.errorf("", "%w", err)
	}
	return b, nil
}

// Build is [Puppet.Build] of a template alone.
func (t *Template) Build(words, lines []string) ([]byte, error) {
	if len(words) > 0 && len(t.Exts) > 0 {
		if typ, err := bus.ParseType(words[0]); err == nil && typ.Gossips() {
			lines = append(slices.Clone(t.Exts), lines...)
		}
	}
	if t.noSecret {
		lines = slices.DeleteFunc(slices.Clone(lines), func(l string) bool { return strings.HasPrefix(strings.TrimSpace(l), "ext secret ") })
	}
	return guard.Build(t.Header, words, lines)
}

func (t *Template) set(word string) error {
	key, value, ok := strings.Cut(word, "=")
	if !ok {
		return errors.New("want key=value")
	}
	for _, w := range words {
		if w.Key == key {
			return w.set(t, value)
		}
	}
	known, err := bus.SetHeader(&t.Header, key, value)
	if err == nil && !known {
		err = errors.New("unknown key")
	}
	return err
}

func setRole(t *Template, v string) error {
	roles := bus.FlagMaster | bus.FlagReplica
	switch v {
	case "master":
		t.Header.Flags = t.Header.Flags&^roles | bus.FlagMaster
		t.Header.ReplicaOf = bus.ID{}
	case "replica":
		t.Header.Flags = t.Header.Flags&^roles | bus.FlagReplica
	default:
		return fmt.Errorf("%q is neither master nor replica", v)
	}
	return nil
}

func setDialect(t *Template, v string) (err error) {
	const capabilities = bus.FlagExtensions | bus.FlagLightPublish | bus.FlagLightModule
	if t.Dialect, err = bus.ParseDialect(v); t.Dialect == bus.Valkey {
		t.Header.Flags |= capabilities
		t.Header.MFlags[0] |= bus.MFlagExtData
	} else {
		t.Header.Flags &^= capabilities
		t.Header.MFlags[0] &^= bus.MFlagExtData
	}
	return err
}

func setAuto(t *Template, v string) error {
	if v != "pong" && v != "off" {
		return fmt.Errorf("%q is neither pong nor off", v)
	}
	t.AutoPong = v == "pong"
	return nil
}

// answerTimeout limits the write of an automatic answer to a node that does not read, because Set waits for it.
const answerTimeout = 2 * time.Second

// autoReply answers a PING or MEET if the template says so. The answer is on its way before the event
// is queued, so what a script does after receiving it cannot change the answer.
func (l *link) autoReply(frame []byte) {
	l.puppet.answering.RLock()
	defer l.puppet.answering.RUnlock()
	t := l.puppet.Template()
	if !t.AutoPong {
		return
	}
	if typ, ok := (Event{Frame: frame}).Type(); !ok || typ != bus.TypePing && typ != bus.TypeMeet {
		return
	}
	pong, err := t.Build([]string{"PONG"}, nil)
	if err != nil {
		panic("puppet: a template that Set accepted cannot build a PONG: " + err.Error())
	}
	// The link's reader reports it if the link has closed.
	ctx, cancel := clock.WithTimeout(context.Background(), answerTimeout)
	defer cancel()
	_ = l.write(ctx, pong)
}
