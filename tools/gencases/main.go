// Command gencases generates cases/keys/table_*.case from the captured command table. For each command with keys, a case checks what
// COMMAND GETKEYS returns and where the command is routed. For each command without keys, it checks that there are none.
//
// It also generates the sheets in cases/matrix, the calls of their rows, the variants in cases/life, and the sheets of the packet matrix.
//
// It writes only the inputs. Answers come from real Redis (slotdiff record), and are kept for steps that did not change. It reads the table
// but does not implement key extraction, which is what the cases test.
//
//go:generate go run .
package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
)

func main() {
	root := flag.String("root", "../..", "the root `directory` of the repository")
	flag.Parse()
	if err := run(*root); err != nil {
		fmt.Fprintln(os.Stderr, "gencases:", err)
		os.Exit(1)
	}
}

func run(root string) error {
	files, err := generate(root, commands.Table(), commands.Docs())
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(root, rowsFile), []byte(matrix.Format(cmdgen.RecordedRows())), 0o644); err != nil {
		return err
	}
	for _, f := range files {
		if err := os.WriteFile(filepath.Join(root, "cases", filepath.FromSlash(f.path)), f.text, 0o644); err != nil {
			return err
		}
	}
	fmt.Printf("%d cases\n", len(files))
	return nil
}

// file is one generated case in its text form.
type file struct {
	path string // relative to cases/
	text []byte
}

// generate makes every case of the family, with the recorded answers that the
// files under root hold for the same steps.
func generate(root string, table []commands.Info, docs []commands.Doc) ([]file, error) {
	var out []file
	cases, err := variants(root)
	if err != nil {
		return nil, err
	}
	for _, fam := range families(table, docs) {
		cases = append(cases, fam.build())
	}
	packets, err := packetSheets(root)
	if err != nil {
		return nil, err
	}
	for _, c := range slices.Concat(cases, sheets(cmdgen.RecordedRows()), packets) {
		old, err := os.ReadFile(filepath.Join(root, "cases", filepath.FromSlash(c.Path)))
		switch {
		case err == nil:
			if err := keepAnswers(c, old); err != nil {
				return nil, err
			}
		case !os.IsNotExist(err):
			return nil, err
		}
		text := scenario.Format(c)
		if _, err := scenario.Parse(c.Path, text); err != nil {
			return nil, fmt.Errorf("a generated case does not parse: %w", err)
		}
		out = append(out, file{c.Path, text})
	}
	return out, nil
}

// keepAnswers copies the expected block of every step of old that c still has in the same section. If no answer is missing, it also keeps
// the name of the recorded server.
func keepAnswers(c *scenario.Case, old []byte) error {
	prev, err := scenario.Parse(c.Path, old)
	if err != nil {
		return err
	}
	answers := map[[2]string][][]string{} // in order, because a step may be repeated
	for title, s := range prev.Steps() {
		key := [2]string{title, s.Text()}
		answers[key] = append(answers[key], s.Expect)
	}
	complete := true
	for title, s := range c.Steps() {
		if key := [2]string{title, s.Text()}; len(answers[key]) > 0 {
			if s.Expect == nil {
				s.Expect = answers[key][0]
			}
			answers[key] = answers[key][1:]
		}
		complete = complete && s.Expect != nil
	}
	if complete {
		c.Header.Recorded = prev.Header.Recorded
	}
	return nil
}
