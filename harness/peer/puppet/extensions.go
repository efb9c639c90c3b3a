package puppet

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// extension is an extension of bus packets, such as the host name, that a puppet's template can announce in every packet.
type extension struct {
	name    string
	number  bus.ExtType
	dialect bus.Dialect // the first dialect that has the extension
}

// extensions has Redis's extensions and then Valkey's own, each by number. It leaves out the extension FORGOTTEN_NODE, which is not about the sender.
var extensions = func() (all []extension) {
	for t := range bus.ExtType(bus.ExtCount) {
		if t != bus.ExtForgotten {
			all = append(all, extension{t.String(), t, bus.Redis})
		}
	}
	for t := range bus.ExtType(bus.ValkeyExtCount) {
		if name := bus.Valkey.ExtName(t); name != t.String() {
			all = append(all, extension{name, t, bus.Valkey})
		}
	}
	return all
}()

// spelledOut explains the names of extensions in the manual. A name that is missing here stands for itself.
var spelledOut = map[string]string{
	"hostname": "host name", "nodename": "human node name", "shardid": "shard id", "secret": "internal secret",
	"client_ipv4": "IPv4 address for clients", "client_ipv6": "IPv6 address for clients",
	"client_port": "port for clients", "client_tls_port": "TLS port for clients", "zone": "availability zone",
}

// extensionWords returns, for each extension, the word with which a case sets it in a puppet's packet template.
func extensionWords() (all []templateWord) {
	for _, e := range extensions {
		doc := "announced " + cmp.Or(spelledOut[e.name], e.name) + ", or - for none"
		if e.dialect == bus.Valkey {
			doc = "Valkey: " + doc
		}
		all = append(all, templateWord{Word{e.name, doc}, e.set})
	}
	return all
}

// prefix is how the extension's line begins in the text form.
func (e extension) prefix() string { return "ext " + e.name + " " }

// set replaces the extension's line in a template, or removes it if value is "-". The lines stay in the order in which nodes write extensions.
func (e extension) set(t *Template, value string) error {
	t.Exts = slices.DeleteFunc(t.Exts, func(line string) bool { return strings.HasPrefix(line, e.prefix()) })
	if value == "-" {
		return nil
	}
	line := e.prefix() + value
	if _, err := bus.Build(bus.Header{}, []string{"PING"}, []string{line}); err != nil {
		return err
	}
	t.Exts = append(t.Exts, line)
	slices.SortStableFunc(t.Exts, func(a, b string) int { return extRank(a) - extRank(b) })
	return nil
}

// extRank is the position of an extension's line in a packet, or -1 for any other line. Nodes write the host name and the node name, then
// Valkey's own extensions, and then the rest.
func extRank(line string) int {
	i := slices.IndexFunc(extensions, func(e extension) bool { return strings.HasPrefix(line, e.prefix()) })
	if i >= 0 && extensions[i].dialect == bus.Redis && extensions[i].number > bus.ExtNodename {
		return len(extensions) + i
	}
	return i
}
