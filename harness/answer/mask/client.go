package mask

import "strings"

// clientFields are the words of CLIENT INFO and CLIENT LIST that differ between two
// runs of one server.
var clientFields = []varying{
	{"id", "<id>", "10835", "Ids count all connections since startup, including the harness's own."},
	{"addr", "<addr>", "127.0.0.1:45806", "The operating system picks the client's port."},
	{"fd", "<fd>", "16", ofProcess},
	{"age", "<s>", "3", ofTime},
	{"idle", "<s>", "3", ofTime},
	{"qbuf", "<bytes>", "26", ofMemory},
	{"qbuf-free", "<bytes>", "20448", ofMemory},
	{"argv-mem", "<bytes>", "10", ofMemory},
	{"multi-mem", "<bytes>", "96", ofMemory},
	{"rbs", "<bytes>", "16384", ofMemory},
	{"rbp", "<bytes>", "16384", ofMemory},
	{"omem", "<bytes>", "20504", ofMemory},
	{"tot-mem", "<bytes>", "38170", ofMemory},
	{"tot-net-out", "<bytes>", "2827", "It counts the bytes of earlier replies, which contain times and other varying values."},
}

var clientMasks = func() (masks []Mask) {
	kinds := []string{"CLIENT INFO", "CLIENT LIST"}
	for _, f := range clientFields {
		masks = append(masks, Mask{
			Name: "client-" + f.name, Field: "a client's " + f.name, Reason: f.reason, Kinds: kinds,
			Before: clientLine(f.name, f.sample),
			After:  clientLine(f.name, f.hidden),
			Leaves: f.name + "=" + f.sample + " in a line that is no client's",
			apply: eachText(func(text string) string {
				if !isClientLine(strings.Split(text, " ")) {
					return text
				}
				return hideValues(text, " ", f.name+"=", f.hidden, func(value string) bool { return value != "" })
			}),
		})
	}
	return masks
}()

// clientLine is a short line of CLIENT LIST with one field set.
func clientLine(name, value string) string {
	const line = "id=<id> addr=<addr> laddr=$a.addr flags=N cmd=client|list"
	if name == "id" || name == "addr" {
		return hideValues(line, " ", name+"=", value, anyValue)
	}
	return line + " " + name + "=" + value
}

// isClientLine recognizes a line of CLIENT LIST by the fields that every client has.
func isClientLine(words []string) bool {
	has := map[string]bool{}
	for _, word := range words {
		key, _, _ := strings.Cut(word, "=")
		has[key] = true
	}
	return has["id"] && has["addr"] && has["laddr"] && has["flags"] && has["cmd"]
}
