package session

import (
	"cmp"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/app/importer/shell"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// invocation is a command line of redis-cli.
type invocation struct {
	host, port string
	times      int
	follows    bool // -c
	resp3      bool
	db         uint16
	readsLast  bool     // -x
	reformats  bool     // an option such as --csv changes how replies are printed
	unread     string   // an option that takes input from elsewhere, or starts another mode
	cluster    []string // the words after --cluster
	args       []string
}

// valued are the options of redis-cli that take a value, and that the import ignores. They are listed so that the value is not taken for a command.
var valued = []string{
	"-a", "--pass", "--user", "-i", "-d", "-D", "-t", "--cacert", "--cacertdir", "--cert", "--key", "--sni", "--name",
	"--show-pushes",
}

// otherModes matches the options with which redis-cli does something other than send the command as it is written, such as --scan or --eval.
var otherModes = lazyre.New(`^(-X|-v|--(eval|scan|rdb|stat|latency.*|.*keys|keystats|replica|slave|version|help))$`)

func parseInvocation(words []string) (in invocation) {
	in.times = 1
	for ; len(words) > 0; words = words[1:] {
		option := words[0]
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
		case option == "-n":
			db, _ := strconv.ParseUint(value(), 10, 16)
			in.db = uint16(db)
		case option == "-x":
			in.readsLast = true
		case option == "--csv", strings.HasSuffix(option, "-json"), option == "--pipe":
			in.reformats = true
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

func (in invocation) addr() string {
	return net.JoinHostPort(cmp.Or(in.host, LoopbackIP), cmp.Or(in.port, "6379"))
}

// nodeOfCLI returns the node that redis-cli connects to. Without a host or a port, that is the node that the latest caption names, such as "On the
// replica:", or else redis-cli's default address.
func (r *textReader) nodeOfCLI(in invocation) string {
	if in.host == "" && in.port == "" {
		return cmp.Or(r.nodeOf(""), in.addr())
	}
	return r.nodeOf(in.addr())
}

// commandsOf returns a lower bound of the number of commands that one run of a program adds to a session. It is zero for any program but redis-cli.
func commandsOf(run shell.Run) int {
	if m := program.FindStringSubmatch(run.Program); m == nil || m[1] != "cli" {
		return 0
	}
	switch in := parseInvocation(run.Args); {
	case in.cluster != nil, in.unread != "", (len(in.args) == 0 || in.readsLast) && run.Stdin.Unknown, in.readsLast && !run.Stdin.Redirected:
		return 0
	case len(in.args) > 0, in.readsLast:
		return 1
	case strings.HasPrefix(run.Stdin.Text, "*"):
		return 0
	}
	return shell.CountLines(run.Stdin.Text)
}

// startCLI reads one invocation of redis-cli. If the invocation has a command as arguments or a redirected standard input, it uses a connection of its
// own, and the terminal's connection stays as it is. Otherwise it is interactive, and the terminal gets a new connection.
func (r *textReader) startCLI(run shell.Run) {
	in := parseInvocation(run.Args)
	r.AboutCluster = r.AboutCluster || in.follows
	switch {
	case in.cluster != nil:
		r.manage(in.cluster)
		return
	case in.unread != "":
		r.Note(r.where(), "skipped: redis-cli %s", in.unread)
		return
	case (len(in.args) == 0 || in.readsLast) && run.Stdin.Unknown, in.readsLast && !run.Stdin.Redirected:
		r.Note(r.where(), "skipped: the input of redis-cli is not in the report")
		return
	case in.readsLast:
		in.args = append(in.args, run.Stdin.Text)
	}
	a := Action{Addr: r.nodeOfCLI(in), Conn: r.newID(), Follows: in.follows, DB: in.db, filtered: run.Filtered || in.reformats}
	isPrompt := len(in.args) == 0 && !run.Stdin.Redirected
	r.followed = r.followed || !isPrompt // a later prompt may still show the address of the node that the caption names
	if t := r.current; isPrompt {
		if r.named {
			t.open = nil
		}
		t.addr, t.machine, t.follows, t.bare, t.raw = a.Addr, run.Machine, in.follows, true, slices.Contains(run.Args, "--raw")
		a.Conn = r.connect(t).id
	}
	if in.resp3 {
		r.Add(&Action{Where: r.where(), Addr: a.Addr, Conn: a.Conn, Args: []string{"HELLO", "3"}})
	}
	r.output.raw, r.output.oneShot = true, true
	if len(in.args) > 0 {
		a.Args = in.args
		if name := r.shell.Unset(strings.Join(a.Args, " ")); name != "" {
			r.Note(r.where(), "the report does not set %s, so its name stands for its value", name)
		}
		r.repeat(a, in.times, run.Machine)
		return
	}
	for text := range strings.Lines(run.Stdin.Text) {
		args, ok := splitArgs(text)
		if !ok || strings.HasPrefix(text, "*") {
			r.Note(r.where(), "skipped: the input of redis-cli from %.40q on", WithoutSecrets(text))
			return
		}
		if len(args) > 0 {
			a.Args = args
			r.repeat(a, 1, run.Machine)
		}
	}
}
