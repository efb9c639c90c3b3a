package session

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/app/importer/shell"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

var (
	// program matches the name of a program of Redis or of a fork, and captures its kind, such as "cli" in "valkey-cli".
	program = lazyre.New(`^(?:redis|valkey|keydb)-(cli|server|trib\.rb)$|^(create-cluster)$`)
	// promptEnd matches where the prompt of a shell may end.
	promptEnd = lazyre.New(`[$#%>❯✗»λ]\s*|^➜\s+\S+\s+(git:\S+\s+)?`)
	// shellPrompt matches a shell prompt that cannot be the start of prose, and captures the host name in one such as "user@host:~$".
	shellPrompt = lazyre.New(`^(?:[$%❯]|➜\s+\S+|(?:\(\w+\) )?\[?[\w .!-]+@([\w.-]+)\S*(?: \S+)?\s?[$#%])(?:\s|$)`)
	// construct matches the start of a statement that may hold or prepare a call of redis-cli.
	construct = lazyre.New(`^(for (\w+ in |\(\()|while \S.*; *do\b|(export +)?[A-Za-z_]\w*=|(function +)?\w+ *\(\) *\{|sleep [\d.]+$|` +
		`(echo|printf|cat|seq) .*(\||<<)|[({] )`)
	// Commands of the shell that stop or start a server.
	stopper = lazyre.New(`^(p?kill(all)?|(docker|podman|docker-compose|systemctl|service|kubectl) .*\b(stop|kill|pause|delete|restart))\b`)
	starter = lazyre.New(`^(docker|podman|docker-compose|systemctl|service) .*\b((re)?start|unpause)\b`)
)

// cutShellPrompt returns the command of a line that was typed into a shell. ok is false if no part of the line concerns Redis.
func (r *textReader) cutShellPrompt(text string) (command string, ok bool) {
	starts := func(text string) bool {
		fields := strings.Fields(text)
		if len(fields) == 0 || strings.ContainsAny(fields[0][1:], ">#") { // a prompt without a space after it
			return false
		}
		name := shell.ProgramName(fields[0])
		return program.MatchString(name) || construct.MatchString(text) || r.shell.Defines(strings.Trim(fields[0], `"${}`)) ||
			(slices.Contains(shell.Wrappers, name) || name == "time" || name == "sh" || name == "bash") && mentionsProgram(text)
	}
	if starts(text) && !shellPrompt.MatchString(text) {
		return text, true
	}
	for _, at := range promptEnd.FindAllStringIndex(text, 4) {
		if starts(text[at[1]:]) && (len(strings.Fields(text[:at[1]])) < 7) {
			return text[at[1]:], true
		}
	}
	return "", false
}

func mentionsProgram(text string) bool {
	return strings.Contains(text, "-cli") || strings.Contains(text, "-server")
}

// cliCall captures the arguments of redis-cli, wherever a line has it.
var cliCall = lazyre.New(`\b(?:redis|valkey|keydb)-cli(?:\.exe)?\s+(.*)`)

// hasCLICommand reports whether a line runs redis-cli with a command other than MONITOR.
func hasCLICommand(text string) bool {
	if !strings.Contains(text, "-cli") {
		return false
	}
	m := cliCall.FindStringSubmatch(text)
	if m == nil {
		return false
	}
	args := parseInvocation(strings.Fields(m[1])).args
	return len(args) > 0 && KnownCommand(strings.Trim(args[0], "\"'`")) && !strings.EqualFold(args[0], "monitor")
}

// typographicDash restores the hyphens of an option, which a word processor has replaced with a dash.
var typographicDash = strings.NewReplacer(" –", " -", " —", " --")

// shellLine reads the current line and its continuation if it was typed into a shell, and reports whether it was.
func (r *textReader) shellLine() (bool, error) {
	first := r.lines[r.at].text
	text, ok := r.cutShellPrompt(first)
	if !ok {
		return r.otherShellLine(first), nil
	}
	end, typed, hasPrompt := r.at, text, text != first
	r.shell.Room = math.MaxInt
	if r.Limit > 0 {
		r.shell.Room = r.Limit - len(r.Actions)
	}
	runs, err := r.shell.Read(typographicDash.Replace(text))
	for errors.Is(err, shell.ErrIncomplete) && end+1 < min(len(r.lines), r.at+maxCommandLines) && r.lines[end+1].text != endOfBlock {
		end++
		text += "\n" + r.lines[end].text
		runs, err = r.shell.Read(typographicDash.Replace(text))
	}
	switch {
	case err != nil && hasCLICommand(first) && (hasPrompt || r.lines[r.at].block > 0 || errors.Is(err, shell.ErrIncomplete)):
		return true, fmt.Errorf("a shell would not run %.60q: %w", first, err)
	case err != nil, len(runs) == 1 && !hasPrompt && isAboutProgram(runs[0]):
		return r.otherShellLine(first), nil //nolint:nilerr // what does not parse is prose
	}
	r.closeOutput()
	machine := ""
	if m := shellPrompt.FindStringSubmatch(first); m != nil {
		machine = m[1]
	}
	if c := parseCaption(strings.TrimSuffix(first, typed)); machine == "" && c != nil && c.isLabel { // a prompt such as "replica$"
		r.setCaption(c)
	}
	if slices.ContainsFunc(runs, func(run shell.Run) bool { return commandsOf(run) > 0 }) {
		r.noteCleaning(text, end, typographicDash.Replace(text) != text)
	}
	for _, run := range runs {
		run.Machine = cmp.Or(run.Machine, machine)
		r.run(run)
	}
	r.output.cut, r.uncounted = r.shell.Cut, r.uncounted || r.shell.Cut
	r.at = end
	return true, nil
}

// isAboutProgram reports whether what was parsed as a run of a program is really a sentence, such as "redis-cli hangs after that".
func isAboutProgram(run shell.Run) bool {
	return len(run.Args) > 0 && !strings.HasPrefix(run.Args[0], "-") && !KnownCommand(run.Args[0]) && !strings.Contains(run.Args[0], ".") &&
		run.Args[0] != "create" && strings.Contains(run.Program, "-")
}

// otherShellLine handles a line that runs no program of Redis, and reports whether the line has a shell prompt. The user gets a note that the command was
// skipped.
func (r *textReader) otherShellLine(text string) bool {
	prompt := shellPrompt.FindString(text)
	if prompt == "" {
		if hasCLICommand(text) {
			r.Note(r.where(), "skipped: redis-cli within other text; put it on a line of its own")
		}
		return false
	}
	r.closeOutput()
	r.current.bare = false
	if command := strings.TrimSpace(text[len(prompt):]); command != "" {
		r.skipProgram(strings.TrimPrefix(command, "sudo "))
	}
	return true
}

func (r *textReader) skipProgram(command string) {
	if stopper.MatchString(command) {
		r.hint(HintStop)
	}
	if starter.MatchString(command) {
		r.hint(HintStart)
	}
	r.Note(r.where(), "skipped: a shell command other than redis-cli or redis-server")
}

// run adds to the session what one run of a program does, such as the commands of redis-cli or the start of a server.
func (r *textReader) run(run shell.Run) {
	kind := ""
	if m := program.FindStringSubmatch(run.Program); m != nil {
		kind = m[1] + m[2]
	}
	switch {
	case kind == "cli":
		r.startCLI(run)
	case kind == "server":
		r.startServer(run)
	case kind == "trib.rb":
		r.manage(run.Args)
	case kind == "create-cluster" && slices.Contains(run.Args, "create"): // the script in Redis's utils, with its defaults
		r.manage(strings.Fields("create :30001 :30002 :30003 :30004 :30005 :30006 --cluster-replicas 1"))
	case kind != "":
	case run.Program == "sleep" && len(run.Args) == 1:
		d, _ := time.ParseDuration(strings.TrimSuffix(run.Args[0], "s") + "s") // a time that does not parse adds no pause
		r.pause += d
	case run.Stdin.Redirected && !mentionsProgram(strings.Join(run.Args, " ")): // a filter in a pipeline, such as grep
	default:
		r.skipProgram(run.Program + " " + strings.Join(run.Args, " "))
	}
}

// askedPort captures the port with which a pipeline selects a line of CLUSTER NODES, as in "cluster nodes | grep 7001".
var askedPort = lazyre.New(`\|.*?\b(\d{4,5})\b`)

// substitute returns a placeholder for the output of a command substitution. If the output is a node's ID, as for $(redis-cli cluster myid), the
// placeholder is like "<id-1>", and [Session.IDs] gets the node's address. Any other output is unknown, and ok is false.
func (r *textReader) substitute(source string, runs []shell.Run) (output string, ok bool) {
	if len(runs) > 0 && strings.HasSuffix(runs[0].Program, "-cli") {
		in := parseInvocation(runs[0].Args)
		addr, asked := in.addr(), &Action{Args: in.args}
		id := fmt.Sprintf("<id-%d>", len(r.IDs)+1)
		if m := askedPort.FindStringSubmatch(source); m != nil && asked.Is("CLUSTER NODES") {
			r.IDs[id] = ParseAddress(addr).IP + ":" + m[1]
			return id, true
		}
		if asked.Is("CLUSTER MYID") || asked.Is("CLUSTER NODES") && strings.Contains(source, "myself") {
			r.IDs[id] = addr
			return id, true
		}
	}
	r.Note(r.where(), "the output of %.60s is unknown, so <output> stands for it", WithoutSecrets(source))
	return "<output>", false
}

func (r *textReader) startServer(run shell.Run) {
	first := slices.IndexFunc(run.Args, func(w string) bool { return strings.HasPrefix(w, "--") })
	if first != 0 && len(run.Args) > 0 {
		r.hint(HintStart)
		r.Note(r.where(), "the server's configuration file is unknown; add the directives that matter to its node step")
	}
	if first < 0 || run.Args[first] == "--version" {
		return
	}
	e, in := &Event{Kind: EventStart}, invocation{}
	for _, w := range run.Args[first:] {
		if name, isName := strings.CutPrefix(w, "--"); isName {
			name, value, _ := strings.Cut(name, " ")
			e.Directives = append(e.Directives, [2]string{strings.ToLower(name), value})
			continue
		}
		d := &e.Directives[len(e.Directives)-1]
		d[1] = strings.TrimSpace(d[1] + " " + w)
		if d[0] == "port" {
			in.port = w
		}
	}
	r.AboutCluster = r.AboutCluster || slices.Contains(e.Directives, [2]string{"cluster-enabled", "yes"})
	r.Add(&Action{Where: r.where(), Addr: in.addr(), Event: e})
}

// manage reads a call of redis-cli --cluster or redis-trib.rb. words are its arguments, from the subcommand on. "create" becomes a listing, and "add-node"
// becomes commands.
func (r *textReader) manage(words []string) {
	r.AboutCluster = true
	var addrs []string
	options := map[string]string{}
	for i, w := range words {
		if name, ok := strings.CutPrefix(w, "--"); ok {
			options[strings.TrimPrefix(name, "cluster-")] = strings.Join(words[i+1:min(i+2, len(words))], "")
		} else if hostAndPort.MatchString(w) {
			addrs = append(addrs, w)
		}
	}
	send := func(addr string, args ...string) { r.Add(&Action{Where: r.where(), Addr: addr, Args: args}) }
	_, isReplica := options["slave"]
	switch {
	case len(words) == 0 || words[0] == "check" || words[0] == "info":
	case words[0] == "create" && len(addrs) > 0:
		replicas, _ := strconv.Atoi(options["replicas"])
		r.addListing(created(addrs, max(0, replicas)), r.where())
	case words[0] == "add-node" && len(addrs) == 2 && (!isReplica || options["master-id"] != ""):
		to := ParseAddress(addrs[1])
		send(addrs[0], "CLUSTER", "MEET", to.IP, to.Port)
		if isReplica {
			send(addrs[0], "CLUSTER", "REPLICATE", options["master-id"])
		}
	default:
		if words[0] == "reshard" || words[0] == "rebalance" || words[0] == "fix" {
			r.hint(HintMove)
		}
		r.Note(r.where(), "skipped: redis-cli --cluster %.20s; write the commands that it sends", words[0])
	}
}
