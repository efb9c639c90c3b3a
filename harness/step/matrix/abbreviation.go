package matrix

import "strings"

// abbreviations stand in a block for the errors that most rows have. Each replaces one exact line, in which "%" is the name of the row in
// lower case. No line of a reply begins with "!".
var abbreviations = [][2]string{
	{"!arity", "-ERR wrong number of arguments for '%' command"},
	{"!integer", "-ERR value is not an integer or out of range"},
	{"!crossslot", "-CROSSSLOT Keys in request don't hash to the same slot"},
	{"!tryagain", "-TRYAGAIN Multiple keys request during rehashing of slot"},
	{"!down", "-CLUSTERDOWN The cluster is down"},
	{"!unserved", "-CLUSTERDOWN Hash slot not served"},
	{"!readonly", "-READONLY You can't write against a read only replica."},
	{"!loading", "-LOADING Redis is loading the dataset in memory"},
	{"!script-arity", "-ERR Wrong number of args calling Redis command from script"},
	{"!script-foreign", "-ERR Script attempted to access a non local key in a cluster node"},
	{"!script-down", "-ERR Script attempted to execute a command while the cluster is down"},
	{"!script-unserved", "-ERR Script attempted to access a slot not served"},
	{"!script-rehashing", "-ERR Unable to execute command '%' in script because undeclared keys were accessed during rehashing of the slot"},
	{"!script-crossslot", "-ERR Command '%' in script attempted to access keys that don't hash to the same slot"},
	{missingWord, "-ERR unknown command '%'"},
}

// missingWord is the answer of every cell of a command that a server does not have, however it says so.
const missingWord = "!missing"

// The directions of [translate].
const (
	abbreviate = 0
	expand     = 1
)

// translate replaces the first line of an answer by its abbreviation, or the other way around.
func translate(r *Row, answer string, direction int) string {
	if answer == "" || answer[0] != "-!"[direction] {
		return answer
	}
	first, _, _ := strings.Cut(answer, lineBreak)
	name := strings.ToLower(strings.Replace(r.Command(), " ", "|", 1))
	for _, a := range abbreviations {
		if a[1] = strings.Replace(a[1], "%", name, 1); a[1-direction] == first {
			return a[direction] + answer[len(first):]
		}
	}
	return answer
}
