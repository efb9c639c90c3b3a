package loopback

import (
	"fmt"
	"path/filepath"
	"strings"
)

// PathError locates an input with which a server could reach files outside its node's directory, or run the input's own code. Unlike an address, that
// is refused in a network namespace too.
type PathError struct {
	Where string // "dir", "MODULE LOAD"
	Name  string
	Why   string
}

func (e *PathError) Error() string { return fmt.Sprintf("%s: %.200q %s", e.Where, e.Name, e.Why) }

// OnlyPaths returns a guard that allows every address, and so rejects nothing but paths.
func OnlyPaths() Guard { return Guard{isolated: true} }

const (
	// testModule is the only module that a node may load. The runner writes that file itself.
	testModule = "./slotdiff.so"
	// unwritable is a directory in which nobody can create a file. It lets a case test a failed save.
	unwritable = "/dev/fd"
	// confFile is the configuration that a node starts from. Whoever writes it can set any directive.
	confFile = "redis.conf"
)

// checkSetting checks the value of a directive, whose name is in lower case.
func checkSetting(name, value string) error {
	switch {
	case name == "loadmodule" && value == testModule:
		return nil
	case name == "loadmodule":
		return moduleError(name, value)
	case name == "include": // the guard would not see the directives in that file
		return &PathError{name, value, "may hold any directive; write them in the case"}
	case name == "dir" && value == unwritable:
		return nil
	}
	return checkValue(name, value)
}

// checkValue checks the value of any directive for paths. slotdiff cannot know which directives of a server name files, so it takes the value for a
// path, and also each part of a list or of a form such as rdb:PATH.
func checkValue(name, value string) error {
	if err := checkPath(name, value); err != nil {
		return err
	}
	for part := range strings.FieldsFuncSeq(value, func(r rune) bool { return strings.ContainsRune(" \t:=,;", r) }) {
		if err := checkPath(name, part); err != nil {
			return err
		}
	}
	return nil
}

// checkPath checks a path that a server may write, or a file that a node starts with. An empty path names no file.
func checkPath(where, path string) error {
	path, _, _ = strings.Cut(path, "\x00")
	switch base := strings.ToLower(filepath.Base(path)); {
	case path == "":
		return nil
	case !filepath.IsLocal(path):
		return &PathError{where, path, "is outside the node's folder; use a relative path without .."}
	case base == confFile:
		return &PathError{where, path, "is the node's configuration; use another name"}
	case filepath.Ext(base) == ".so":
		return moduleError(where, path)
	}
	return nil
}

// checkModule checks the path of MODULE LOAD. A bare word passes, because the loader finds no library of that name, and never looks in the node's
// directory for it.
func checkModule(path string) error {
	if path == testModule || !strings.ContainsAny(path, "/.") {
		return nil
	}
	return moduleError("MODULE LOAD", path)
}

func moduleError(where, path string) error {
	return &PathError{where, path, "is native code that may reach outside the node's folder; load your module on the server's command line, with cmd:"}
}

// checkRename rejects another name for a command that the guard inspects. Turning the command off is harmless.
func checkRename(command, name string) error {
	if name == "" || !Inspects([]byte(command)) {
		return nil
	}
	return &PathError{"rename-command", command, "can name paths and addresses, which slotdiff could not check under another name"}
}
