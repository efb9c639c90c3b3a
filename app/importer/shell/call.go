package shell

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

func (sh *Shell) call(c *syntax.CallExpr, s streams) error {
	if len(c.Args) == 0 {
		return sh.assign(c.Assigns)
	}
	words, err := sh.fields(c.Args)
	if err != nil || len(words) == 0 {
		return err
	}
	if written := c.Args[0].Lit(); strings.HasSuffix(written, ".exe") { // a Windows path, whose backslashes are not escapes
		words[0] = written
	}
	if body := sh.functions[words[0]]; body != nil {
		for i, arg := range words[1:] {
			sh.variables.setString(strconv.Itoa(i+1), arg)
		}
		sh.variables["@"] = expand.Variable{Set: true, Kind: expand.Indexed, List: words[1:]}
		return sh.nested([]*syntax.Stmt{body}, sh.machine, s)
	}
	words, machine := unwrap(words)
	return sh.start(Run{Program: ProgramName(words[0]), Args: words[1:], Machine: cmp.Or(machine, sh.machine)}, s)
}

func (sh *Shell) nested(list []*syntax.Stmt, machine string, s streams) error {
	if sh.depth == maxDepth {
		return errTooLong
	}
	outer := sh.machine
	sh.machine = machine
	sh.depth++
	defer func() { sh.machine, sh.depth = outer, sh.depth-1 }()
	return sh.statements(list, s)
}

func (sh *Shell) start(r Run, s streams) error {
	if at := slices.Index(r.Args, "-c"); (r.Program == "sh" || r.Program == "bash") && at >= 0 && at+1 < len(r.Args) {
		file, err := parse(r.Args[at+1])
		if err != nil {
			return err
		}
		return sh.nested(file.Stmts, r.Machine, s)
	}
	text, known := builtIn(r, s.in)
	sh.size += len(text)
	if s.out != nil {
		s.out.text.WriteString(text)
		s.out.unknown = s.out.unknown || !known
		if s.out.sent {
			s.out.commands += CountLines(text)
		}
		if s.out.text.Len() > maxText {
			return errTooLong
		}
	}
	if !known {
		r.Stdin, r.Filtered = s.in, s.out != nil
		r.Stdin.Text = brackets.Replace(r.Stdin.Text)
		sh.runs = append(sh.runs, r)
		sh.commands += sh.Commands(r)
	}
	return nil
}

// CountLines returns the number of complete lines that are not blank.
func CountLines(text string) (n int) {
	for line := range strings.Lines(text) {
		if strings.HasSuffix(line, "\n") && strings.TrimSpace(line) != "" {
			n++
		}
	}
	return n
}

// ProgramName returns a program's name without its directory and ".exe".
func ProgramName(path string) string {
	return strings.TrimSuffix(path[strings.LastIndexAny(path, `/\`)+1:], ".exe")
}

var echoOption = lazyre.New(`^-[neE]+$`)

// builtIn returns the output of a command that only produces text, such as echo, printf or seq. known is false for any other command.
func builtIn(r Run, in Input) (output string, known bool) {
	switch args := r.Args; r.Program {
	case "echo":
		options := ""
		for len(args) > 0 && echoOption.MatchString(args[0]) {
			options, args = options+args[0], args[1:]
		}
		output = strings.Join(args, " ")
		if strings.Contains(options, "e") {
			output, _, _ = expand.Format(nil, output, nil) // without arguments it only reads escapes, and cannot fail
		}
		if !strings.Contains(options, "n") {
			output += "\n"
		}
		return output, true
	case "printf":
		return printf(args)
	case "seq":
		numbers, ok := seq(args)
		return numbers.lines(), ok
	case "cat":
		return in.Text, len(args) == 0 && in.Redirected && !in.Unknown
	case "true", ":", "cd", "set":
		return "", true
	}
	return "", false
}

func printf(args []string) (output string, ok bool) {
	if len(args) == 0 {
		return "", false
	}
	var b strings.Builder
	for format, rest := args[0], args[1:]; ; {
		text, used, err := expand.Format(nil, format, rest)
		b.WriteString(text)
		rest = rest[used:]
		if err != nil || used == 0 || len(rest) == 0 || b.Len() > maxText {
			return b.String(), err == nil
		}
	}
}

// Wrappers are the programs that start another, which their arguments name.
var Wrappers = []string{
	"sudo", "watch", "timeout", "env", "nohup", "exec", "ssh", "docker", "podman", "docker-compose", "kubectl", "oc", "k",
}

// wrapped matches the programs that are looked for among a wrapper's arguments.
var wrapped = lazyre.New(`^((redis|valkey|keydb)-(cli|server)|sh|bash)$`)

// valued are the options of wrappers that take a value. They are listed so that the value is not taken for the name of the machine, as "prod" might be in
// "kubectl exec -n prod pod-0".
var valued = []string{"-n", "--namespace", "-c", "--container", "-u", "--user", "-e", "--env", "-w", "-p", "-l"}

// unwrap removes the wrappers before a program, and returns the machine on which they start it.
func unwrap(words []string) (inner []string, machine string) {
	if words[0] == "sudo" && len(words) > 1 && !strings.HasPrefix(words[1], "-") {
		words = words[1:]
	}
	at := slices.IndexFunc(words, func(w string) bool { return wrapped.MatchString(ProgramName(w)) })
	if at < 1 || !slices.Contains(Wrappers, ProgramName(words[0])) {
		return words, ""
	}
	for at+1 < len(words) && wrapped.MatchString(ProgramName(words[at+1])) { // a container may be named like the program
		at++
	}
	from := slices.IndexFunc(words[:at], func(w string) bool { return w == "exec" || w == "ssh" })
	for i := from + 1; from >= 0 && i < at && machine == ""; i++ {
		if slices.Contains(valued, words[i]) {
			i++
		} else if !strings.HasPrefix(words[i], "-") {
			machine = words[i][strings.LastIndexAny(words[i], "@/")+1:]
		}
	}
	return words[at:], machine
}
