package verb

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/names"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// nodeFiles parses the input lines of the node verb. They are the lines of nodes.conf, followed by other files, each after a line "file
// NAME [FORMAT]". Duplicate and empty files are errors.
func nodeFiles(lines []string, lookup func(scenario.Ref) (string, error)) (map[string][]byte, error) {
	files := map[string][]byte{}
	name, form := "nodes.conf", ""
	end := func() error {
		if files[name] == nil {
			return fmt.Errorf("file %s has no lines; a node's file needs at least one", name)
		}
		if form == "torn" {
			files[name] = files[name][:len(files[name])-1]
		}
		return nil
	}
	for i, line := range lines {
		if head, ok := strings.CutPrefix(line, "file "); ok {
			if i > 0 {
				if err := end(); err != nil {
					return nil, err
				}
			}
			name, form, _ = strings.Cut(head, " ")
			if form != "" && form != "commands" && form != "torn" && form != "quoted" {
				return nil, fmt.Errorf("%q: want file NAME [commands|torn|quoted]", line)
			}
			if files[name] != nil {
				return nil, fmt.Errorf("file %s is given twice", name)
			}
			continue
		}
		if form == "commands" {
			args, err := commandLine(line, lookup)
			if err != nil {
				return nil, fmt.Errorf("file %s: %w", name, err)
			}
			files[name] = resp.AppendCommandStrings(files[name], args...)
			continue
		}
		text, err := scenario.ExpandText(line, lookup)
		if err != nil {
			return nil, err
		}
		if form == "quoted" {
			raw, err := strconv.Unquote(text)
			if err != nil {
				return nil, fmt.Errorf("file %s: %s is not a quoted string", name, line)
			}
			files[name] = []byte(string(files[name]) + raw) // not nil, even if empty
			continue
		}
		files[name] = append(append(files[name], text...), '\n')
	}
	if len(lines) == 0 {
		return nil, nil
	}
	return files, end()
}

// commandLine splits a line into words, with the syntax of a step's first line, and expands them.
func commandLine(line string, lookup func(scenario.Ref) (string, error)) ([]string, error) {
	words, _, err := scenario.ParseWords(line)
	if err != nil {
		return nil, err
	}
	return names.Expand(words, lookup)
}
