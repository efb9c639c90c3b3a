// Command addcase does the steps of "Add a case" in CONTRIBUTING.md. Run it at the root of a checkout:
//
//	go run ./tools/addcase [-from STEP] AREA/WHAT
//
// If the case has no file yet, the command creates one to fill in. Otherwise it records and checks the case, and updates the generated files.
// Whether the recorded answers prove the case's point is left to its author.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"

	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/fileutil"
)

func main() {
	from := flag.String("from", steps[0].name, "begin with this `step`")
	flag.Parse()
	var err error
	switch {
	case flag.NArg() != 1:
		err = errors.New("want one name; usage: addcase [-from STEP] AREA/WHAT")
	case !fileutil.InCheckout():
		err = errors.New("run it at the root of a checkout")
	default:
		err = adder{dir: catalog.Dir, out: os.Stdout, goCommand: goCommand}.add(flag.Arg(0), *from)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "addcase:", err)
		os.Exit(1)
	}
}

func goCommand(stdout io.Writer, args []string) error {
	cmd := exec.Command("go", args...)
	cmd.Stdout, cmd.Stderr = stdout, os.Stderr
	return cmd.Run()
}

// adder adds cases to one directory.
type adder struct {
	dir       string
	out       io.Writer
	goCommand func(stdout io.Writer, args []string) error
}

// add creates the file of a case if there is none. Otherwise it records and checks the case, beginning with the step whose name is from.
func (a adder) add(name, from string) error {
	file, err := fileOf(a.dir, name)
	if err != nil {
		return err
	}
	todo, err := stepsFrom(from)
	if err != nil {
		return err
	}
	c, err := readNew(file)
	if errors.Is(err, os.ErrNotExist) {
		if err := create(file); err != nil {
			return err
		}
		fmt.Fprintf(a.out, "created %s; write the case, and then run: just add-case %s\n", file, name)
		return nil
	}
	if err != nil {
		return err
	}
	if err := os.WriteFile(file, scenario.Format(c), 0o644); err != nil { // the repository has its cases in canonical form
		return err
	}
	for _, s := range todo {
		if err := a.do(s, name, c); err != nil {
			return err
		}
	}
	fmt.Fprintf(a.out, "%s is added. Read its answers: do they prove the point? If git diff fixtures/answers shows a bug or a fix of another "+
		"reference, say so in fixtures/bugs.yaml.\n", file)
	return nil
}
