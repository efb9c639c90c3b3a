package session

import (
	"slices"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// onlyInRESP3 matches a line that redis-cli prints only for a type of RESP3, such as `1# "f" => "v"` or `2) (double) 7`.
var onlyInRESP3 = lazyre.New(`^(\d+\) +)*(\d+[#~] |\((double|big number)\) |\((true|false|empty (hash|set))\)$)`)

// inferProtocols sets [Action].RESP3 on the connections whose answers show that protocol, unless the input has their HELLO.
func (r *textReader) inferProtocols() {
	greeted, inferred := map[string]bool{}, map[string]bool{}
	for _, a := range r.Actions {
		greeted[a.Conn] = greeted[a.Conn] || a.Is("HELLO") && len(a.Args) > 1
		shows := a.RESP3 || slices.ContainsFunc(a.Reply, onlyInRESP3.MatchString)
		if shows && !greeted[a.Conn] && !inferred[a.Conn] {
			inferred[a.Conn] = true
			r.Note(a.Where, "only RESP3 has this answer, so the connection begins with HELLO 3")
		}
	}
	for _, a := range r.Actions {
		a.RESP3 = inferred[a.Conn]
	}
}
