package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/cases"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/checkout"
	"github.com/slotdiff/slotdiff/oracle"
)

const patternHelp = `A pattern is a scenario (E003), a contract row (B03), an anchor (A03), a path or glob
(redirect/*), or a .case file on disk. The default is all cases.`

// caseRoot is the folder of the cases in a checkout.
const caseRoot = "cases"

// caseFS is the checkout's case folder where there is one, so that a case can be
// edited and run without building anew, else what is built in.
func caseFS() fs.FS {
	if checkout.Here() {
		return os.DirFS(caseRoot)
	}
	return cases.FS
}

// selectCases returns the cases that the patterns match. A mistake in the file of any of
// them is an error.
func selectCases(patterns []string) ([]*scenario.Case, error) {
	list, broken, err := playableCases(patterns, scenario.MixesListed)
	if err = errors.Join(err, broken); err != nil {
		return nil, err
	}
	return list, nil
}

// playableCases returns the cases that the patterns match and, as broken, what is wrong with
// the files of those that can not be played. A pattern that ends in .case and is a file on
// disk is that file.
//
// A case that names mixes stands for its variants: those that it names or, by mixes,
// all there are. A pattern that ends in a mix may name any of these.
func playableCases(patterns []string, mixes scenario.Mixes) (list []*scenario.Case, broken, err error) {
	matched, err := matchingCases(patterns, mixes)
	if err != nil {
		return nil, nil, err
	}
	mistakes := map[*scenario.Case]error{} // of files: variants share theirs
	var errs []error
	for _, c := range matched {
		file := scenario.Files([]*scenario.Case{c})[0]
		wrong, known := mistakes[file]
		if !known {
			if wrong = file.Err; wrong == nil {
				wrong = runner.Check(file)
			}
			if mistakes[file] = wrong; wrong != nil {
				errs = append(errs, placed(file, wrong))
			}
		}
		if wrong == nil {
			list = append(list, c)
		}
	}
	switch broken = errors.Join(errs...); {
	case len(matched) == 0:
		return nil, nil, errors.New("there are no cases")
	case len(list) == 0:
		return nil, nil, broken
	}
	return list, broken, nil
}

// placed is an error about a case with the path that its file has for the user.
func placed(c *scenario.Case, err error) error {
	text, path := err.Error(), caseRoot+"/"+c.Path
	if c.Loose || !checkout.Here() || strings.HasPrefix(text, path) {
		return err
	}
	return errors.New(strings.ReplaceAll(text, c.Path+":", path+":"))
}

// withBroken adds what is wrong with files that were left out to the outcome of the rest.
func withBroken(outcome, broken error) error {
	if broken == nil {
		return outcome
	}
	code := exitCode(outcome)
	if code == verdict.ExitOK {
		code = verdict.ExitUsage
	}
	if e, ok := errors.AsType[*exitError](outcome); ok {
		outcome = e.err
	}
	return &exitError{code, errors.Join(outcome, fmt.Errorf("these cases were left out, for their files have mistakes:\n%w", broken))}
}

// matchingCases are the cases that the patterns match, those with mistakes among them.
func matchingCases(patterns []string, mixes scenario.Mixes) ([]*scenario.Case, error) {
	var list []*scenario.Case
	var plain, mixed []string // patterns of names, and those of them that name a mix
	for _, p := range patterns {
		file, mix := scenario.SplitMix(p)
		if _, err := os.Stat(file); scenario.IsFile(file) && !errors.Is(err, fs.ErrNotExist) {
			variants, err := variantsOf(loadFile(file), p, mix, mixes)
			if err != nil {
				return nil, err
			}
			list = append(list, variants...)
			continue
		}
		if mix != "" {
			mixed = append(mixed, p)
		} else {
			plain = append(plain, p)
		}
	}
	if len(list) > 0 && len(plain)+len(mixed) == 0 {
		return list, nil
	}
	all, err := scenario.LoadAll(caseFS())
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(plain, namesUnsafe) {
		unsafe, err := unsafeProfile()
		if err != nil {
			return nil, err
		}
		all = append(all, unsafe...)
	}
	var found []*scenario.Case
	if len(plain) > 0 || len(mixed) == 0 {
		if found, err = scenario.Select(mixes.Of(all), plain); err != nil {
			return nil, err
		}
	}
	if len(mixed) > 0 {
		more, err := scenario.Select(scenario.MixesAll.Of(all), mixed)
		if err != nil {
			return nil, err
		}
		found = append(found, more...)
	}
	for _, c := range found {
		if !slices.ContainsFunc(list, func(f *scenario.Case) bool { return f.Name() == c.Name() }) {
			list = append(list, c)
		}
	}
	return list, nil
}

// loadFile is the case of a file on disk, which is one of the suite or stands alone.
func loadFile(file string) *scenario.Case {
	c, err := scenario.LoadFile(file)
	if err != nil {
		c = &scenario.Case{Path: filepath.ToSlash(file), Err: err}
	}
	if rel, err := filepath.Rel(caseRoot, file); err == nil && filepath.IsLocal(rel) && checkout.Here() {
		c.Path = filepath.ToSlash(rel)
	} else {
		c.Loose = true
	}
	return c
}

// variantsOf are those that mixes asks for, or the one that a pattern names.
func variantsOf(c *scenario.Case, pattern, mix string, mixes scenario.Mixes) ([]*scenario.Case, error) {
	if mix != "" && c.Err == nil {
		return scenario.Select(c.EveryVariant(), []string{pattern})
	}
	return mixes.Of([]*scenario.Case{c}), nil
}

// completeCases offers the names of cases to the shell.
func completeCases(_ *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
	all, _ := scenario.Load(caseFS()) // a broken case is no reason to complete nothing
	var names []string
	for _, c := range scenario.MixesListed.Of(all) {
		if strings.HasPrefix(c.Name(), prefix) {
			names = append(names, c.Name())
		}
	}
	return names, cobra.ShellCompDirectiveNoFileComp
}

// completeFlags offers the values of the flags that take one of a few words. A shell
// completes the rest, such as paths, by itself.
func completeFlags(cmd *cobra.Command) *cobra.Command {
	var servers []string
	for _, f := range oracle.SpecForms() {
		if !strings.HasPrefix(f.Form, "debian:") {
			word, _, _ := strings.Cut(f.Form, ":")
			word, _, _ = strings.Cut(word, "[")
			servers = append(servers, word+"\t"+f.Means)
		}
	}
	servers = append(servers, "debian:redis@7.0", "debian:redis@8.0", "debian:redis@8.6", "debian:valkey@9")
	for flag, words := range map[string][]string{
		"oracle": servers, "target": servers, "format": {"text", "json", "github"}, "mode": {"strict"}, "mixes": {string(scenario.MixesListed), string(scenario.MixesAll)},
	} {
		if cmd.Flags().Lookup(flag) == nil {
			continue
		}
		if err := cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(words, cobra.ShellCompDirectiveNoFileComp)); err != nil {
			panic("completion of --" + flag + ": " + err.Error())
		}
	}
	return cmd
}
