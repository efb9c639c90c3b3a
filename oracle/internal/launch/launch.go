// Package launch holds what the drivers need to start a server that they know nothing about: the placeholders of its
// command line, the search for the directives that it accepts, and the wait for its first answer. It also has
// what the nodes of all drivers share: their ports, their files, and the retries of a start.
//
// It starts nothing itself, and assumes no command other than PING.
package launch

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
)

// ConfName is the name of the configuration file in a node's directory.
const ConfName = "redis.conf"

var placeholder = lazyre.New(`\{(port|busport|dir|conf)\}`)

// Place is where one node listens and keeps its files. Its fields are the values of the placeholders.
type Place struct {
	Port, BusPort string
	Dir, Conf     string
}

// NewPlace returns the place of a node. A port in its directives overrides the reserved one, as it does in the
// configuration file.
func NewPlace(port *oracle.Port, dir string, directives [][2]string) Place {
	p := Place{Port: strconv.Itoa(int(port.Client())), BusPort: strconv.Itoa(int(port.Bus())), Dir: dir, Conf: path.Join(dir, ConfName)}
	for _, d := range directives {
		switch strings.ToLower(d[0]) {
		case "port":
			p.Port = d[1]
		case "cluster-port":
			p.BusPort = d[1]
		}
	}
	return p
}

// Expand replaces the placeholders in words.
func (p Place) Expand(words []string) []string {
	r := strings.NewReplacer("{port}", p.Port, "{busport}", p.BusPort, "{dir}", p.Dir, "{conf}", p.Conf,
		"{cert}", path.Join(p.Dir, transport.CertFile), "{key}", path.Join(p.Dir, transport.KeyFile), "{ca}", path.Join(p.Dir, transport.CAFile))
	out := make([]string, len(words))
	for i, w := range words {
		out[i] = r.Replace(w)
	}
	return out
}

// Complete appends {conf} to a command line that has no placeholder.
func Complete(words []string) []string {
	if slices.ContainsFunc(words, placeholder.MatchString) {
		return words
	}
	return append(slices.Clip(words), "{conf}")
}

// Uses reports whether a word contains the placeholder, such as "{port}".
func Uses(words []string, name string) bool {
	return slices.ContainsFunc(words, func(w string) bool { return strings.Contains(w, name) })
}

// TakesConf reports whether a command line passes the configuration file to the server.
func TakesConf(words []string) bool {
	return Uses(Complete(words), "{conf}") || Uses(words, "{dir}/"+ConfName)
}
