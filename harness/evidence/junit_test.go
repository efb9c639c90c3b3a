package evidence

import (
	"encoding/xml"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
)

// element is what junit-10.xsd of Jenkins' xUnit plugin allows in one: the strictest schema in use.
type element struct {
	required, optional []string // attributes
	children           []string
	text               bool
}

var junit10 = func() map[string]element {
	result := element{optional: []string{"type", "message"}, text: true}
	return map[string]element{
		"testsuites": {optional: []string{"name", "time", "tests", "failures", "errors"}, children: []string{"testsuite"}},
		"testsuite": {
			required: []string{"name", "tests", "failures", "errors"},
			optional: []string{"group", "time", "skipped", "timestamp", "hostname", "id", "package", "file", "log", "url"},
			children: []string{"testsuite", "properties", "testcase", "system-out", "system-err"},
		},
		"properties": {children: []string{"property"}},
		"property":   {required: []string{"name", "value"}},
		"testcase": {
			required: []string{"name"}, optional: []string{"time", "classname", "group"},
			children: []string{"skipped", "error", "failure", "system-out", "system-err"},
		},
		"skipped": result, "error": result, "failure": result,
		"system-out": {text: true}, "system-err": {text: true},
	}
}()

// surefireTime is the form of a time that the schema takes.
var surefireTime = regexp.MustCompile(`^(([0-9]{0,3},)*[0-9]{3}|[0-9]{0,3})*(\.[0-9]*)?$`)

// checkJUnit reports the first thing in a document that the schema refuses.
func checkJUnit(doc string) error {
	var root xmlNode
	if err := xml.Unmarshal([]byte(doc), &root); err != nil {
		return err
	}
	return root.check([]string{"testsuites"})
}

type xmlNode struct {
	XMLName  xml.Name
	Attrs    []xml.Attr `xml:",any,attr"`
	Text     string     `xml:",chardata"`
	Children []xmlNode  `xml:",any"`
}

func (n xmlNode) check(allowed []string) error {
	name := n.XMLName.Local
	e := junit10[name]
	if !slices.Contains(allowed, name) {
		return fmt.Errorf("no <%s> in the place of %q", name, allowed)
	}
	if !e.text && strings.TrimSpace(n.Text) != "" {
		return fmt.Errorf("text in <%s>: %q", name, n.Text)
	}
	for _, a := range n.Attrs {
		if !slices.Contains(e.required, a.Name.Local) && !slices.Contains(e.optional, a.Name.Local) {
			return fmt.Errorf("<%s>: no attribute %s", name, a.Name.Local)
		}
		if a.Name.Local == "time" && !surefireTime.MatchString(a.Value) {
			return fmt.Errorf("<%s>: time %q", name, a.Value)
		}
	}
	for _, want := range e.required {
		if !slices.ContainsFunc(n.Attrs, func(a xml.Attr) bool { return a.Name.Local == want }) {
			return fmt.Errorf("<%s> lacks %s", name, want)
		}
	}
	var errs []error
	for _, child := range n.Children {
		errs = append(errs, child.check(e.children))
	}
	return errors.Join(errs...)
}

func TestJUnitKeepsToTheSchema(t *testing.T) {
	s := &Summary{
		SuiteID: "suite", RunID: "20261123T180405Z-run", Command: "run", Witness: "redis 8.6.3", DurationMS: 1_234_567, StartedUTC: "2026-11-23T18:04:05.678Z",
		Causes: []CauseEntry{{Cause: "target-crash SIGSEGV", Kind: "target-crash", Title: "crash ]]> of \x00a", Count: 2, ReplayCmd: "slotdiff replay redirect/fail"}},
		NotRun: []string{"redirect/late"},
	}
	for _, v := range verdict.All() {
		s.Cases = append(s.Cases, Entry(result(v, "redirect/"+string(v)), "slotdiff replay x", nil))
	}
	for _, sum := range []*Summary{s, {SuiteID: "empty", Command: "run"}} {
		var b strings.Builder
		if err := WriteJUnit(&b, sum); err != nil {
			t.Fatal(err)
		}
		if err := checkJUnit(b.String()); err != nil {
			t.Errorf("%v\n%s", err, b.String())
		}
		if sum == s {
			for _, want := range []string{"target-crash (crash), 2 cases: crash ]] > of ?a", "slotdiff replay redirect/fail", "1 case not run: redirect/late", `skipped="1"`} {
				if !strings.Contains(b.String(), want) {
					t.Errorf("lacks %q:\n%s", want, b.String())
				}
			}
		}
	}
}

// The check refuses what the schema refuses.
func TestJUnitCheckRejects(t *testing.T) {
	for doc, want := range map[string]string{
		`<testsuites skipped="1"></testsuites>`: "no attribute skipped",
		`<testsuites><testsuite name="x" tests="1" failures="0" errors="0"><testcase name="a" status="pass"/></testsuite></testsuites>`: "no attribute status",
		`<testsuites><testsuite name="x"/></testsuites>`:   "lacks tests",
		`<testsuites><testcase name="x"/></testsuites>`:    "no <testcase> in",
		`<testsuites time="1m2s"/>`:                        `time "1m2s"`,
		`<testsuites>text</testsuites>`:                    "text in <testsuites>",
		`<testsuites><testsuite></testsuite></testsuites>`: "lacks name",
		`<testsuites name="a">` + "\x01" + `</testsuites>`: "illegal character",
		`<report/>`: "no <report> in",
	} {
		if err := checkJUnit(doc); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", doc, err, want)
		}
	}
}
