package launch

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/transport"
)

// UsesCertificates reports whether a command line has a placeholder for one of the files that only a node with TLS gets.
func UsesCertificates(words []string) bool {
	return Uses(words, "{cert}") || Uses(words, "{key}") || Uses(words, "{ca}")
}

// Own returns the directives that the node has besides the defaults. With TLS, its client port, its bus and its replication use that, and it
// has no plain port, unless its spec says otherwise. dir is its directory as the server sees it.
func (n *Node) Own(dir string) [][2]string {
	if n.TLS == nil {
		return n.Directives
	}
	own := [][2]string{
		{"port", "0"},
		{"tls-port", strconv.Itoa(int(n.Port.Client()))},
		{"tls-cluster", "yes"},
		{"tls-replication", "yes"},
		{"tls-cert-file", quotePath(path.Join(dir, transport.CertFile))},
		{"tls-key-file", quotePath(path.Join(dir, transport.KeyFile))},
		{"tls-ca-cert-file", quotePath(path.Join(dir, transport.CAFile))},
	}
	own = slices.DeleteFunc(own, func(d [2]string) bool {
		return slices.ContainsFunc(n.Directives, func(given [2]string) bool { return strings.EqualFold(given[0], d[0]) })
	})
	return append(own, n.Directives...)
}

// Place returns the values of the node's placeholders. With TLS, {port} is the TLS port.
func (n *Node) Place(dir string) Place {
	p := NewPlace(n.Port, dir, n.Directives)
	if n.TLS != nil {
		p.Port = strconv.Itoa(int(n.Port.Client()))
	}
	return p
}

// writeCertificates gives a node with TLS its files.
func (n *Node) writeCertificates() error {
	if n.TLS == nil {
		return nil
	}
	for name, data := range transport.Files() {
		if err := n.WriteFile(name, data); err != nil {
			return n.Failed("write "+name, err)
		}
	}
	return nil
}
