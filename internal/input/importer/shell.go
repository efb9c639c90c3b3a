package importer

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/kballard/go-shellquote"
)

var (
	// program captures what precedes redis-cli or redis-server, which of the two it is, and its arguments.
	program = regexp.MustCompile(`^(.*?)(?:[\w./~\\-]*[/\\])?\b(?:redis|valkey|keydb)-(cli|server)(?:\.exe)?(?:\s+(.*))?$`)
	// launcher matches what may precede a program in a shell: a prompt, then commands that run another.
	launcher = regexp.MustCompile(
		`^(?:.*[$#%>❯➜λ✗»]\s*(?:\S+\s+)?)?(?:(?:sudo|time|watch|do|exec|docker|podman|kubectl|oc|docker-compose)\s.*)?$`)
	// container captures the container or pod in which a program runs.
	container  = regexp.MustCompile(`\bexec\s+(?:(?:-n|--namespace|-c|-u)\s+\S+\s+|-\S+\s+)*([\w][\w./-]*)`)
	echoed     = regexp.MustCompile(`\b(?:echo(?:\s+-[en]+)?|printf)\s+(.*?)\s*\|\s*$`)
	assignment = regexp.MustCompile(`^(?:.*[$#%] )?(?:export )?([A-Za-z_]\w*)=("[^"]*"|'[^']*'|\S*)$`)
	variable   = regexp.MustCompile(`\$(\w+)|\$\{(\w+)\}`)
	// askedID captures the arguments of redis-cli in a command substitution that asks a node for its id.
	askedID = regexp.MustCompile("(?i)(?:\\$\\(|`)\\s*\\S*-cli\\s+([^()`]*?)cluster\\s+myid[^()`]*[)`]")
	// shellPrompt matches a line that was typed into a shell.
	shellPrompt = regexp.MustCompile(`^(\$|%|❯|➜|\[?[\w.-]+@[\w.-]+\S*( \S+\])?\s?[$#%]) `)
)

// invocation is a command line of redis-cli.
type invocation struct {
	host, port string
	times      int
	follows    bool // -c
	resp3      bool
	unread     string   // an option that takes input from elsewhere, or starts another mode
	cluster    []string // the words after --cluster
	args       []string
}

// valued are the options of redis-cli that take a value and do not matter here.
var valued = []string{
	"-a", "--pass", "--user", "-n", "-i", "-d", "-D", "-t", "--cacert", "--cacertdir", "--cert", "--key", "--sni", "--name",
	"--show-pushes",
}

// otherModes are the options with which redis-cli does not send the command of its line.
var otherModes = regexp.MustCompile(`^(-x|-X|-v|--(eval|pipe|scan|rdb|stat|latency.*|.*keys|keystats|replica|slave|version|help))$`)

func parseInvocation(words []string) (in invocation) {
	in.times = 1
	for ; len(words) > 0; words = words[1:] {
		option := strings.NewReplacer("–", "-", "—", "--").Replace(words[0])
		value := func() string {
			if len(words) < 2 {
				return ""
			}
			words = words[1:]
			return words[0]
		}
		switch {
		case !strings.HasPrefix(option, "-"):
			in.args = words
			return in
		case option == "-h", option == "-s":
			in.host = value()
		case option == "-p":
			in.port = value()
		case option == "-u":
			if u, err := url.Parse(value()); err == nil {
				in.host, in.port = u.Hostname(), u.Port()
			}
		case option == "-r":
			in.times, _ = strconv.Atoi(value())
		case option == "-c":
			in.follows = true
		case option == "-3":
			in.resp3 = true
		case option == "--cluster":
			in.cluster = words[1:]
			return in
		case slices.Contains(valued, option):
			value()
		case otherModes.MatchString(option):
			in.unread = option
			return in
		}
	}
	return in
}

func (in invocation) addr(defaultHost string) string {
	return net.JoinHostPort(cmp.Or(in.host, defaultHost, loopbackIP), cmp.Or(in.port, "6379"))
}

// cutOperator cuts a shell line at its first operator or comment outside quotes. open is set if a quote is not closed.
func cutOperator(text string) (command, rest string, open bool) {
	var quote byte
	for i := 0; i < len(text); i++ {
		switch c, afterBlank := text[i], i == 0 || text[i-1] == ' '; {
		case c == '\\' && quote != '\'':
			i++
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '"' || c == '\'':
			quote = c
		case placeholder.MatchString(text[i:]):
			i += len(placeholder.FindString(text[i:])) - 1
		case strings.IndexByte("|;&<>", c) >= 0, afterBlank && (strings.HasPrefix(text[i:], "2>") || strings.HasPrefix(text[i:], "# ")):
			return text[:i], text[i:], false
		}
	}
	return text, "", quote != 0
}

// placeholder matches "<node-id>", which people write for a value. It is no redirection.
var placeholder = regexp.MustCompile(`^<[\w-]+>`)

// cutProgram finds redis-cli or redis-server in a shell line.
func cutProgram(text string) (before, name, arguments string, ok bool) {
	if !strings.Contains(text, "-cli") && !strings.Contains(text, "-server") {
		return "", "", "", false
	}
	m := program.FindStringSubmatch(text)
	if m == nil || !launcher.MatchString(m[1]) && !echoed.MatchString(m[1]) {
		return "", "", "", false
	}
	return m[1], m[2], m[3], true
}

// hasCLICommand reports whether a line runs redis-cli with a command other than MONITOR.
func hasCLICommand(text string) bool {
	before, name, arguments, ok := cutProgram(text)
	if !ok || name != "cli" {
		return false
	}
	args := parseInvocation(strings.Fields(arguments)).args
	return echoed.MatchString(before) || len(args) > 0 && knownCommand(strings.Trim(args[0], `"'`)) &&
		!strings.EqualFold(args[0], "monitor")
}

// expand replaces the shell variables that the text has set, and command substitutions that ask for a node's id.
func (r *textReader) expand(text string) string {
	text = variable.ReplaceAllStringFunc(text, func(ref string) string { return cmp.Or(r.variables[strings.Trim(ref, "${}")], ref) })
	return askedID.ReplaceAllStringFunc(text, func(call string) string {
		id := fmt.Sprintf("id-of-node-%d.", len(r.ids))
		r.ids[id] = parseInvocation(strings.Fields(askedID.FindStringSubmatch(call)[1])).addr("")
		return id
	})
}

// shell reads the current line if it was typed into a shell, and reports whether it was.
func (r *textReader) shell() (bool, error) {
	text := r.expand(r.lines[r.at].text)
	if m := assignment.FindStringSubmatch(text); m != nil {
		r.variables[m[1]] = strings.Trim(m[2], `"'`)
		return true, nil
	}
	if _, _, _, ok := cutProgram(text); !ok {
		if shellPrompt.MatchString(text) {
			r.note(r.where(), "skipped: a shell command other than redis-cli or redis-server")
			r.last, r.bare = nil, false
			return true, nil
		}
		if hasCLICommand("$ " + text[max(0, strings.LastIndexAny(text[:max(0, strings.Index(text, "-cli "))], " `(")+1):]) {
			r.note(r.where(), "skipped: redis-cli within other text; put it on a line of its own")
		}
		return false, nil
	}
	end := r.at
	for isShell := false; ; isShell = true {
		before, name, arguments, ok := cutProgram(text)
		if !ok {
			r.at = end
			return true, nil
		}
		command, rest, open := cutOperator(arguments)
		for (open || strings.HasSuffix(command, `\`)) && end+1 < min(len(r.lines), r.at+maxCommandLines) {
			end++
			arguments += "\n" + r.expand(r.lines[end].text)
			command, rest, open = cutOperator(arguments)
		}
		words, err := shellquote.Split(command)
		if err != nil && hasCLICommand(text) {
			return true, fmt.Errorf("unbalanced quotes in %.60q", text)
		}
		if prose := err != nil; prose || !r.run(before, name, words) {
			return isShell, nil //nolint:nilerr // text with an unbalanced quote is prose
		}
		text = strings.TrimLeft(rest, ";& ")
	}
}

// run follows one program. It returns false if the line turns out to be prose.
func (r *textReader) run(before, name string, words []string) bool {
	host := ""
	if m := container.FindStringSubmatch(before); m != nil {
		host = m[1]
	}
	if name == "server" {
		return r.startServer(words)
	}
	if strings.Contains(before, "do ") {
		r.note(r.where(), "the body of a loop is imported once")
	}
	in := parseInvocation(words)
	switch {
	case in.cluster != nil:
		r.manage(in.cluster)
		return true
	case in.unread != "":
		r.note(r.where(), "skipped: redis-cli %s", in.unread)
		r.last = nil
		return true
	case len(in.args) > 0 && !knownCommand(in.args[0]) && len(in.args) == len(words) && before == "":
		return false
	}
	r.reconnect()
	r.addr, r.follows, r.bare = in.addr(host), in.follows, len(in.args) == 0
	send := func(args []string, times int) {
		r.repeat(action{where: r.where(), addr: r.addr, conn: r.conn + r.label, args: args, blocked: true, follows: r.follows}, times)
	}
	if in.resp3 {
		send([]string{"HELLO", "3"}, 1)
	}
	if len(in.args) > 0 {
		send(in.args, in.times)
	} else if m := echoed.FindStringSubmatch(before); m != nil {
		input, _ := shellquote.Split(m[1])
		for text := range strings.Lines(strings.NewReplacer(`\r\n`, "\n", `\n`, "\n").Replace(strings.Join(input, " "))) {
			if args, ok := splitArgs(text); ok && len(args) > 0 {
				send(args, 1)
			}
		}
		r.bare = false
	}
	if !r.bare { // it has ended, so the next prompt is another connection
		last := r.last
		r.reconnect()
		r.last = last
	}
	return true
}

func (r *textReader) startServer(words []string) bool {
	first := slices.IndexFunc(words, func(w string) bool { return strings.HasPrefix(w, "--") })
	if first < 0 || first > 1 || words[first] == "--version" {
		return false
	}
	a := &action{where: r.where(), directives: [][2]string{}}
	in := invocation{}
	for _, w := range words[first:] {
		if name, isName := strings.CutPrefix(w, "--"); isName {
			a.directives = append(a.directives, [2]string{strings.ToLower(name), ""})
			continue
		}
		d := &a.directives[len(a.directives)-1]
		if d[1] = strings.TrimSpace(d[1] + " " + w); d[0] == "port" {
			in.port = w
		}
	}
	a.addr, r.last = in.addr(""), nil
	r.add(a)
	return true
}

// manage follows redis-cli --cluster.
func (r *textReader) manage(words []string) {
	r.last = nil
	if len(words) == 0 || words[0] == "check" || words[0] == "info" {
		return
	}
	if words[0] != "create" {
		r.note(r.where(), "skipped: redis-cli --cluster %.20s; write the commands that it sends", words[0])
		return
	}
	var addrs []string
	replicas := 0
	for i, w := range words {
		if hostAndPort.MatchString(w) {
			addrs = append(addrs, w)
		} else if w == "--cluster-replicas" && i+1 < len(words) {
			replicas, _ = strconv.Atoi(words[i+1])
		}
	}
	if len(addrs) == 0 {
		r.note(r.where(), "skipped: redis-cli --cluster create without addresses")
		return
	}
	r.listings = append(r.listings, created(addrs, max(0, replicas), len(r.actions)))
}
