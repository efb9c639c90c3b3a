package trace

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Placeholder is a kind of argument whose value is known only when its step runs. It is written as "@kind:operand".
type Placeholder string

// The placeholders, with their operands.
const (
	NodeID   Placeholder = "id"      // a role
	Port     Placeholder = "port"    // a role
	BusPort  Placeholder = "busport" // a role
	Addr     Placeholder = "addr"    // a role
	ClientID Placeholder = "client"  // a connection to the same node
	Reply    Placeholder = "reply"   // a command, such as DUMP, whose last string reply this is
	Info     Placeholder = "info"    // a field of the last reply to INFO, which a number with its sign may follow
	Millis   Placeholder = "ms"      // milliseconds from now, as a Unix time in milliseconds
	Seconds  Placeholder = "s"       // seconds from now, as a Unix time in seconds
	Bytes    Placeholder = "bytes"   // the length of a value
)

// Host is the address of every node.
const Host = "127.0.0.1"

// maxBytes bounds the operand of [Bytes].
const maxBytes = 16 << 20

// Of formats the placeholder and its operand as an argument.
func (p Placeholder) Of(operand any) string { return fmt.Sprint("@", p, ":", operand) }

// Cut splits an argument into its placeholder and operand. Both are empty for a plain argument.
func Cut(arg string) (p Placeholder, operand string) {
	if !strings.HasPrefix(arg, "@") {
		return "", ""
	}
	kind, operand, ok := strings.Cut(arg[1:], ":")
	if !ok {
		return "", ""
	}
	return Placeholder(kind), operand
}

var infoOperand = lazyre.New(`^(\w+)([+-]\d{1,18})?$`)

// InfoField splits the operand of [Info] into a field and what is added to its value. field is empty if the operand is malformed.
func InfoField(operand string) (field string, plus int64) {
	m := infoOperand.FindStringSubmatch(operand)
	if m == nil {
		return "", 0
	}
	plus, _ = strconv.ParseInt(m[2], 10, 64) // zero if there is no number
	return m[1], plus
}

func checkPlaceholder(arg string) error {
	switch p, operand := Cut(arg); p {
	case "", ClientID, Reply:
	case NodeID, Port, BusPort, Addr:
		if !slices.Contains(ThreeShards, Role(operand)) {
			return fmt.Errorf("%s: want master, replica, other, spare, third or standby after the colon", arg)
		}
	case Info:
		if field, _ := InfoField(operand); field == "" {
			return fmt.Errorf("%s: want a field of INFO after the colon, as in master_repl_offset or master_repl_offset+1", arg)
		}
	case Millis, Seconds, Bytes:
		if n, err := strconv.Atoi(operand); err != nil || p == Bytes && !isLength(n) {
			return fmt.Errorf("%s: want a number after the colon, and for a length one from 0 to %d", arg, maxBytes)
		}
	default:
		return fmt.Errorf("%s: there is no such placeholder", arg)
	}
	return nil
}

func isLength(n int) bool { return n >= 0 && n <= maxBytes }

// Garbage has the malformed requests of [Garble], by what is wrong with them. None can turn the requests after it into other commands.
var Garbage = map[string]string{
	"count": "*x\r\n", "length": "*2\r\n$4\r\nECHO\r\n$-5\r\n", "type": "*2\r\n$4\r\nECHO\r\n:1\r\n", "quote": "ECHO \"a\r\n",
}

// spin keeps a script busy for some milliseconds. It also ends on a server whose clock stands still in scripts.
const spin = "local function now() local t = redis.call('TIME') return t[1] * 1000 + t[2] / 1000 end local stop = now() + %d " +
	"for i = 1, %d do for j = 1, 20000 do end if now() >= stop then break end end "

// Script returns the EVAL of an [Eval] step. It runs the calls, and returns the reply of the last.
func Script(eval *Step, calls [][]string) []string {
	var text strings.Builder
	for _, line := range eval.Args {
		text.WriteString(line + "\n")
	}
	if len(calls) == 0 {
		calls = [][]string{{"PING"}}
	}
	var args []string
	for i, call := range calls {
		if i == len(calls)-1 {
			if eval.N > 0 {
				fmt.Fprintf(&text, spin, eval.N, 20*eval.N)
			}
			text.WriteString("return ")
		}
		fmt.Fprintf(&text, "redis.pcall(unpack(ARGV, %d, %d)) ", len(args)+1, len(args)+len(call))
		args = append(args, call...)
	}
	return append([]string{"EVAL", strings.TrimSpace(text.String()), "1", HotTag}, args...)
}
