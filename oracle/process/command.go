package process

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle/internal/family"
	"github.com/slotdiff/slotdiff/oracle/internal/launch"
)

// command is a user's command line, prepared to run as any node.
//
// A command that uses {dir} is told where its files go, and runs in the current directory. Any other runs in its node's
// directory, so its relative paths are resolved first.
type command struct {
	env     []string // the user's environment
	assigns []string // the NAME=VALUE words before the program
	argv    []string // with placeholders
	here    string   // the current directory
	inPlace bool     // it runs in the current directory
	links   []string // the files of the current directory that it names without a slash
	name    string   // the product's name if the server gives none
}

var assignment = lazyre.New(`^[A-Za-z_]\w*=`)

func newCommand(words, env []string) (*command, error) {
	here, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	words = slices.Clone(launch.Complete(words))
	if home, err := os.UserHomeDir(); err == nil {
		for i, w := range words {
			if strings.HasPrefix(w, "~/") {
				words[i] = home + w[1:]
			}
		}
	}
	first := slices.IndexFunc(words, func(w string) bool { return !assignment.MatchString(w) })
	if first < 0 || words[first] == "{conf}" {
		return nil, errors.New("the command has only variable assignments and no program")
	}
	c := &command{
		env: slices.Clone(env), assigns: words[:first], argv: words[first:],
		here: here, inPlace: launch.Uses(words, "{dir}"),
	}
	c.name = programName(c.argv)
	if c.argv[0], err = findProgram(c.argv[0]); err != nil {
		return nil, err
	}
	if !c.inPlace {
		c.resolvePaths(launch.TakesConf(words))
	}
	return c, nil
}

// findProgram returns the absolute path of a program, or says why it cannot be run.
func findProgram(name string) (string, error) {
	path, err := exec.LookPath(name)
	if err == nil || errors.Is(err, exec.ErrDot) {
		return filepath.Abs(path)
	}
	info, statErr := os.Stat(name)
	switch {
	case statErr == nil && info.IsDir():
		return "", fmt.Errorf("%s is a directory, not a program", name)
	case statErr == nil && !strings.Contains(name, "/"):
		return "", fmt.Errorf("%s is not on the PATH; write ./%[1]s for the file in this directory", name)
	case statErr == nil:
		return "", fmt.Errorf("%s is not executable; run chmod +x on it, or name its interpreter", name)
	case !strings.Contains(name, "/"):
		return "", fmt.Errorf("%s is not on the PATH", name)
	}
	return "", fmt.Errorf("%s: %w", name, errors.Unwrap(statErr))
}

var interpreter = lazyre.New(`^(env|exec|(ba|da|z)?sh|python[\d.]*|node|ruby|perl|java|dotnet)$`)

// programName is the name of the program, or of the script that it interprets.
func programName(argv []string) string {
	for i, w := range argv {
		if script := strings.Fields(w); i > 0 && argv[i-1] == "-c" && len(script) > 0 {
			return programName(script)
		}
		if name := filepath.Base(w); !interpreter.MatchString(name) && !strings.HasPrefix(w, "-") && !strings.ContainsAny(w, "={") {
			return strings.ReplaceAll(name, " ", "-")
		}
	}
	return filepath.Base(argv[0])
}

var (
	// searchPath matches the variables that hold lists of directories.
	searchPath = lazyre.New(`^\w*PATH=`)
	// dotPath matches a path such as ./server in a script for sh -c.
	dotPath = lazyre.New(`(^|[\s=;&|(])\.\.?/[^\s;&|()<>'"]*`)
	// nodeFile matches the files that a server writes. Each node needs its own.
	nodeFile = lazyre.New(`^nodes.*\.conf$|\.(rdb|aof|db|log|pid)$`)
)

// resolvePaths makes the relative paths of existing files work from another directory. A word without a slash may also be a
// subcommand or an image, so it stays as it is and the node's directory gets a link of that name.
func (c *command) resolvePaths(takesConf bool) {
	for i, entry := range c.env {
		if searchPath.MatchString(entry) {
			c.env[i] = c.resolve(entry)
		}
	}
	for i, w := range c.assigns {
		c.assigns[i] = c.resolve(w)
	}
	for i, w := range c.argv {
		name := w[strings.IndexByte(w, '=')+1:]
		switch info, err := os.Stat(name); {
		case err != nil || !info.Mode().IsRegular() || strings.Contains(name, "/") || nodeFile.MatchString(name):
			c.argv[i] = c.resolve(w)
		case name != launch.ConfName:
			c.links = append(c.links, name)
		case !takesConf: // the user's own redis.conf
			c.argv[i] = strings.TrimSuffix(w, name) + filepath.Join(c.here, name)
		}
	}
}

// resolve makes the existing relative paths in a word absolute: the word itself, the list after its "=", or those that
// start with a dot in a script.
func (c *command) resolve(word string) string {
	absolute := func(path string, bare bool) string {
		if _, err := os.Stat(path); err != nil || filepath.IsAbs(path) || !bare && !strings.Contains(path, "/") {
			return path
		}
		return c.here + "/" + strings.TrimPrefix(path, "./")
	}
	if path := absolute(word, false); path != word {
		return path
	}
	isList := searchPath.MatchString(word)
	if !isList && strings.ContainsAny(word, " \t\n") {
		return dotPath.ReplaceAllStringFunc(word, func(match string) string {
			i := strings.IndexByte(match, '.')
			if path := absolute(match[i:], false); path != match[i:] {
				return match[:i] + shellquote.Join(path)
			}
			return match
		})
	}
	i := strings.IndexByte(word, '=') + 1
	paths := strings.Split(word[i:], ":")
	for j, path := range paths {
		if j == 0 || isList {
			paths[j] = absolute(path, isList)
		}
	}
	return word[:i] + strings.Join(paths, ":")
}

// intercept makes the command find the clients of container engines in dir, where they label its containers.
func (c *command) intercept(dir string) (err error) {
	if c.argv[0], err = family.Intercept(dir, c.argv[0]); err != nil {
		return err
	}
	for _, list := range [][]string{c.env, c.assigns} {
		for i, entry := range list {
			if path, ok := strings.CutPrefix(entry, "PATH="); ok {
				list[i] = "PATH=" + dir + ":" + path
			}
		}
	}
	return nil
}

// at returns the process to start for a node.
func (c *command) at(place launch.Place) (*exec.Cmd, error) {
	for _, name := range c.links {
		file, link := filepath.Join(c.here, name), filepath.Join(place.Dir, name)
		if to, _ := os.Readlink(link); to == file { // the node has run before
			continue
		}
		if err := os.Symlink(file, link); errors.Is(err, fs.ErrExist) { // the command would run or read the case's file in place of the user's
			return nil, fmt.Errorf("the node has a file %s of its own, which the command names too; write ./%[1]s in the command", name)
		} else if err != nil {
			return nil, err
		}
	}
	argv := place.Expand(c.argv)
	cmd := exec.Command(argv[0], argv[1:]...)
	if cmd.Dir = place.Dir; c.inPlace {
		cmd.Dir = c.here
	}
	cmd.Env = slices.Concat(c.env, place.Expand(c.assigns), []string{"PWD=" + cmd.Dir, family.Mark(place.Dir)})
	return cmd, nil
}

// explainSpawn rewords the errors with which the kernel refuses an existing program.
func explainSpawn(err error) error {
	switch {
	case errors.Is(err, syscall.ENOEXEC):
		return errors.New("the file is not a program for this machine, or is a script without a #! line")
	case errors.Is(err, syscall.ENOENT):
		return errors.New("the program is gone, or the interpreter in its #! line or its dynamic loader does not exist")
	}
	return err
}

var missingFile = lazyre.New(`(?i)no such file|not found|cannot find|could not find|no module named`)

// hint returns advice for a command that exited with the given output at its first start, or "". words is the line as the
// user wrote it.
func (c *command) hint(words []string, output string) string {
	switch {
	case slices.ContainsFunc(words, func(w string) bool { return slices.Contains([]string{"&&", "||", "|", ";", ">", "2>&1"}, w) }):
		return "the command is not run by a shell; write sh -c '...' to use one"
	case launch.AddressInUse(output) && !launch.Uses(words, "{port}"):
		return "it seems to listen on a port of its own; pass {port} to its option, as in --port {port}"
	case missingFile.MatchString(output) && !c.inPlace:
		return "the command runs in the node's directory; one that uses {dir} runs in the current directory"
	case len(launch.Complete(words)) > len(words):
		return "the path of a redis.conf was added as its last argument; to pass other options instead, use {port}, {busport} and {dir}"
	}
	return ""
}
