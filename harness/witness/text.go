package witness

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/witness/panel"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/textfile"
)

// A file begins with the server. Each case has its name and digest, the reason if it has no answers, and its steps by number. The lines of
// an answer are indented by a tab, and "=3" stands for three lines as recorded. "end" gives the step from which there are no answers:
//
//	recorded: valkey 9.1.2
//	lacks: atomic-migration
//
//	case bus/ping 0123456789ab
//	step 4
//	=1
//		  flags=master,myself,0x1800
//	end 9 varies two of its nodes do not agree
//	case bus/pong 0123456789ab without crash of a
//
// A sheet of the matrix may have rows from the server's own tables. Each has its calls, and then its whole answer:
//
//	row DELIFEQ
//	| options=1 type=string writes
//	| DELIFEQ @k x
//		* :0
//
// After its first line, a case has "conf native" if it was recorded with that header, and "conf both" if it gave the same answers without.

const (
	headWord    = "recorded: "
	lacksWord   = "lacks: "
	endWord     = "end "
	caseWord    = "case "
	stepWord    = "step "
	rowWord     = "row "
	inputMark   = "| "
	withoutWord = " without "
	nativeLine  = "conf native"
	bothLine    = "conf both"
)

// format returns the text of each file of the set, by area.
func (s *Set) format() map[string]string {
	var names []string
	for k := range s.cases {
		names = append(names, k.name)
	}
	slices.Sort(names)
	files := map[string]string{}
	for _, name := range slices.Compact(names) {
		area := path.Base(path.Dir(name))
		if area == "." {
			area = "cases" // of the working directory
		}
		if files[area] == "" {
			files[area] = headWord + s.Server + "\n"
			if s.Lacks != "" {
				files[area] += lacksWord + s.Lacks + "\n"
			}
			files[area] += "\n"
		}
		written, native := s.cases[setUp{name, false}], s.cases[setUp{name, true}]
		if text := native.format(name, bothLine); text == written.format(name, bothLine) {
			files[area] += text
		} else {
			files[area] += written.format(name, "") + native.format(name, nativeLine)
		}
	}
	return files
}

// format returns the text of an entry, which may be nil. conf is the line that names its set-up, if it needs one.
func (e *entry) format(name, conf string) string {
	if e == nil {
		return ""
	}
	var b strings.Builder
	b.WriteString(caseWord + name + " " + e.digest)
	if e.without != "" {
		b.WriteString(withoutWord + e.without)
	}
	b.WriteString("\n")
	if conf != "" {
		b.WriteString(conf + "\n")
	}
	for _, n := range slices.Sorted(maps.Keys(e.answers)) {
		b.WriteString(stepWord + strconv.Itoa(n) + "\n")
		for _, l := range e.answers[n] {
			b.WriteString(l + "\n")
		}
	}
	for _, r := range e.rows {
		b.WriteString(rowWord + r.name + "\n")
		for _, l := range r.input {
			b.WriteString(inputMark + l + "\n")
		}
		for _, l := range r.answer {
			b.WriteString("\t" + l + "\n")
		}
	}
	if e.end.Step != 0 {
		fmt.Fprintf(&b, "%s%d %s %s\n", endWord, e.end.Step, e.end.Kind, e.end.Reason)
	}
	return b.String()
}

var errEmpty = errors.New("there are no " + Ext + " files")

// read parses every file of a set.
func read(fsys fs.FS, name string) (*Set, error) {
	files, err := fs.Glob(fsys, "*"+Ext)
	if err != nil {
		return nil, err
	}
	if len(files) == 0 {
		return nil, fmt.Errorf("answers %s: %w", name, errEmpty)
	}
	s := New("")
	if s.Overrides, err = readOverrides(fsys, name); err != nil {
		return nil, err
	}
	for _, file := range files {
		src, err := fs.ReadFile(fsys, file)
		if err == nil {
			src, _, err = textfile.Decode(src)
		}
		if err != nil {
			return nil, fmt.Errorf("answers %s: %w", path.Join(name, file), err)
		}
		if err := s.parse(string(src)); err != nil {
			return nil, fmt.Errorf("%s:%w", path.Join(name, file), err)
		}
	}
	return s, nil
}

// parse reads one file into the set. Its errors begin with the line.
func (s *Set) parse(src string) error {
	var (
		e    *entry
		step int
		row  *addedRow
		// name and conf are those of e, which is stored once it is complete.
		name, conf string
	)
	store := func() {
		if e != nil && conf != nativeLine {
			s.cases[setUp{name, false}] = e
		}
		if e != nil && conf != "" {
			native := *e
			native.answers = maps.Clone(e.answers)
			s.cases[setUp{name, true}] = &native
		}
	}
	for i, line := range strings.Split(src, "\n") {
		fail := func(what string) error { return fmt.Errorf("%d: %s: %q", i+1, what, line) }
		switch {
		case strings.TrimSpace(line) == "" && !strings.HasPrefix(line, "\t"):
		case strings.HasPrefix(line, headWord):
			server := strings.TrimSpace(line[len(headWord):])
			if s.Server != "" && s.Server != server {
				return fail("the other files were recorded from " + s.Server)
			}
			s.Server = server
		case s.Server == "":
			return fail("want \"" + headWord + "SERVER\" before everything else")
		case strings.HasPrefix(line, lacksWord):
			s.Lacks = strings.TrimSpace(line[len(lacksWord):])
		case strings.HasPrefix(line, endWord) && e != nil:
			m := endLine.FindStringSubmatch(line)
			if m == nil {
				return fail("want the number of a step, then lacks, varies or fails, and a reason")
			}
			n, _ := strconv.Atoi(m[1]) // the pattern limits its digits
			e.end, step = panel.End{Step: n, Kind: panel.EndKind(m[2]), Reason: strings.TrimSpace(m[3])}, 0
		case strings.HasPrefix(line, caseWord):
			head, without, _ := strings.Cut(line[len(caseWord):], withoutWord)
			head = strings.TrimSpace(head)
			space := strings.LastIndexByte(head, ' ') // a path may have more
			if space < 0 {
				return fail("want a case and its digest")
			}
			store()
			e, step, row = &entry{digest: head[space+1:], without: without, answers: map[int][]string{}}, 0, nil
			name, conf = head[:space], ""
		case e != nil && slices.Contains([]string{nativeLine, bothLine}, strings.TrimRight(line, " \t")):
			conf = strings.TrimSpace(line)
		case strings.HasPrefix(line, stepWord) && e != nil:
			n, err := strconv.Atoi(strings.TrimSpace(line[len(stepWord):]))
			if err != nil || n < 1 {
				return fail("want the number of a step")
			}
			step, row = n, nil
			e.answers[step] = nil
		case strings.HasPrefix(line, rowWord) && e != nil:
			step, row = 0, &addedRow{name: strings.TrimSpace(line[len(rowWord):])}
			e.rows = append(e.rows, row)
		case row != nil && row.answer == nil && strings.HasPrefix(line, inputMark):
			row.input = append(row.input, strings.TrimSpace(line[len(inputMark):]))
		case row != nil && line[0] == '\t':
			if err := row.addAnswer(strings.TrimRight(line[1:], " \t")); err != nil {
				return fail(err.Error())
			}
		case step > 0 && (line[0] == '\t' || unchanged.MatchString(line)):
			e.answers[step] = append(e.answers[step], strings.TrimRight(line, " \t"))
		default:
			return fail("want a case, a step or a line of an answer after a tab")
		}
	}
	store()
	return nil
}

var endLine = lazyre.New(`^end +([1-9]\d{0,8}) +(lacks|varies|fails) +(\S.*)$`)

// unchanged matches an edit that keeps some lines as recorded.
var unchanged = lazyre.New(`^=(\d+)\s*$`)

// edits encodes an answer as changes to the recorded one, line by line.
func edits(recorded, answer []string) (out []string) {
	for i := 0; i < len(answer); i++ {
		same := 0
		for i+same < len(answer) && i+same < len(recorded) && answer[i+same] == recorded[i+same] {
			same++
		}
		if same == 0 {
			out = append(out, "\t"+answer[i])
			continue
		}
		out = append(out, fmt.Sprintf("=%d", same))
		i += same - 1
	}
	return out
}

// apply undoes edits.
func apply(recorded, edits []string) (out []string) {
	for _, e := range edits {
		m := unchanged.FindStringSubmatch(e)
		if m == nil {
			out = append(out, strings.TrimPrefix(e, "\t"))
			continue
		}
		n, _ := strconv.Atoi(m[1]) // it is all digits, and is capped below
		from := min(len(out), len(recorded))
		out = append(out, recorded[from:min(from+n, len(recorded))]...)
	}
	return out
}
