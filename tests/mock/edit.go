package main

import (
	"bytes"
	"net"
	"regexp"
	"slices"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// edit answers a request of one command with an edited reply of the backend, and reports whether it did. The rules are triples: a pattern
// for the command, a pattern for the text of its reply, and the replacement. The backend is asked on a connection of its own.
func edit(c net.Conn, backend string, request []byte, rules []string) bool {
	command, n, err := resp.Parse(request)
	if err != nil || n < len(request) {
		return false
	}
	var words [][]byte
	for _, w := range command.Elems {
		words = append(words, w.Str)
	}
	for rule := range slices.Chunk(rules, 3) {
		if !regexp.MustCompile(rule[0]).Match(bytes.Join(words, []byte(" "))) {
			continue
		}
		reply, err := ask(backend, request)
		if err != nil {
			return false
		}
		if reply, err = resp.ParseText(regexp.MustCompile(rule[1]).ReplaceAllString(resp.Text(reply), rule[2])); err != nil {
			panic(err)
		}
		_, _ = c.Write(reply.Append(nil)) // the next read fails too
		return true
	}
	return false
}

func ask(backend string, request []byte) (resp.Value, error) {
	s, err := net.Dial("tcp", backend)
	if err != nil {
		return resp.Value{}, err
	}
	defer s.Close()
	if _, err := s.Write(request); err != nil {
		return resp.Value{}, err
	}
	return resp.NewReader(s, resp.Limits{}).Read()
}
