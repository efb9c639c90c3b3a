package packetmatrix

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/cases"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
)

// Verb is the keyword of a step that sends one packet of the packet matrix.
const Verb = "inject"

// The folders of the sheets in a checkout.
const (
	// SafeDir has the packets that Redis survives, with Redis's answers.
	SafeDir = "cases/" + area
	// UnsafeDir has the packets that are unsafe for Redis. The expected block of each step says what Redis does with the packet.
	UnsafeDir = "harness/step/packetmatrix/unsafe"
	area      = "packets"
)

// These are the first lines of an unsafe packet's expected block, which say what Redis does with the packet. A further line may name the
// bug in the table of known bugs.
const (
	Fails       = "crashes or hangs"
	ReadsBeyond = "reads beyond the packet"
	Corrupts    = "corrupts its state"
)

// BugWord begins the line of an unsafe packet's expected block that names the bug in the table of known bugs.
const BugWord = "bug "

// BugOf returns the name of the known bug that is recorded for an unsafe packet, or "".
func BugOf(packet *scenario.Step) string {
	for _, line := range packet.Expect {
		if name, found := strings.CutPrefix(line, BugWord); found {
			return name
		}
	}
	return ""
}

// IsStep reports whether a step is an "inject" step, which sends one packet of the packet matrix.
func IsStep(st *scenario.Step) bool {
	return len(st.Words) > 2 && len(st.Words[0].Parts) == 1 && st.Words[0].Parts[0].Lit == Verb
}

// IsSheet reports whether a case has an "inject" step, and so is part of the packet matrix.
func IsSheet(c *scenario.Case) bool { return slices.ContainsFunc(c.StepList(), IsStep) }

// Of returns the name of the node that gets the packet of a step, and the packet. The words are those after the verb.
func Of(words []scenario.Word) (node string, _ *Packet, _ error) {
	plain := make([]string, len(words))
	for i, w := range words {
		var literal bool
		if plain[i], literal = w.Literal(); !literal {
			return "", nil, fmt.Errorf("word %q: a packet has no references; use %s, %s or %s for an id", w, sender, other, stranger)
		}
	}
	if len(plain) == 0 {
		return "", nil, fmt.Errorf("want a node and a packet type, as in: %s a PING", Verb)
	}
	p, err := Parse(plain[1:])
	return plain[0], p, err
}

// Safe returns the built-in sheets whose packets Redis survives.
func Safe() ([]*scenario.Case, error) { return load(cases.FS, area, area+"/") }

//go:embed unsafe
var unsafeSheets embed.FS

// Unsafe returns the built-in sheets whose packets are unsafe for Redis. They belong to the unsafe profile.
func Unsafe() ([]*scenario.Case, error) {
	return load(unsafeSheets, "unsafe", profile.Unsafe+"/"+area+"_")
}

// Recorded returns what Redis does with the packet of a step. harm is empty if the packet is safe, and listed is false if the step is not
// in the matrix.
func Recorded(st *scenario.Step) (harm []string, listed bool) {
	harm, listed = recorded()[st.Text()]
	return harm, listed
}

var recorded = sync.OnceValue(func() map[string][]string {
	safe, safeErr := Safe()
	unsafe, unsafeErr := Unsafe()
	if err := errors.Join(safeErr, unsafeErr); err != nil {
		panic("packetmatrix: " + err.Error()) // the sheets are embedded, so this is our bug
	}
	harms := map[string][]string{}
	for _, sheet := range slices.Concat(safe, unsafe) {
		for _, st := range Packets(sheet) {
			if harms[st.Text()] = nil; sheet.Header.TargetOnly {
				harms[st.Text()] = st.Expect
			}
		}
	}
	return harms
})

// load returns the cases in a folder. Each is named by prefix and the name of its file.
func load(fsys fs.FS, dir, prefix string) ([]*scenario.Case, error) {
	files, err := fs.Glob(fsys, dir+"/*"+scenario.Ext)
	if err != nil {
		return nil, err
	}
	sheets := make([]*scenario.Case, len(files))
	for i, file := range files {
		text, err := fs.ReadFile(fsys, file)
		if err != nil {
			return nil, err
		}
		if sheets[i], err = scenario.Parse(prefix+path.Base(file), text); err != nil {
			return nil, err
		}
	}
	return sheets, nil
}

// Packets returns the steps of a sheet that send a packet.
func Packets(sheet *scenario.Case) []*scenario.Step {
	return slices.DeleteFunc(sheet.StepList(), func(st *scenario.Step) bool { return !IsStep(st) })
}

// Only returns a copy of a sheet with its set-up and only the given packets. The steps keep their line numbers.
func Only(sheet *scenario.Case, packets ...*scenario.Step) *scenario.Case {
	out := *sheet
	out.Sections = nil
	for _, section := range sheet.Sections {
		kept := scenario.Section{Title: section.Title}
		for i := range section.Steps {
			if st := &section.Steps[i]; !IsStep(st) || slices.Contains(packets, st) {
				kept.Steps = append(kept.Steps, st.Clone())
			}
		}
		if kept.Steps != nil {
			out.Sections = append(out.Sections, kept)
		}
	}
	return &out
}

// Single returns one packet of a sheet as a case that can be saved and replayed.
func Single(sheet *scenario.Case, packet *scenario.Step) *scenario.Case {
	out := Only(sheet, packet)
	out.Path = fmt.Sprintf("packet_%d%s", packet.Line, scenario.Ext)
	out.Comments = []string{fmt.Sprintf("The packet on line %d of %s.", packet.Line, sheet.Name())}
	out.Header.Deadline = 0
	return out
}
