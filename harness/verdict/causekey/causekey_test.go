package causekey

import "testing"

func TestTextAndFields(t *testing.T) {
	for text, key := range map[string]Key{
		"divergence GET: -MOVED, not bulk":                   {"divergence", "GET", "-MOVED", "bulk", ""},
		"divergence recv of GET: nil, not bulk after MULTI":  {"divergence", "recv of GET", "nil", "bulk", "MULTI"},
		"divergence any redirect: slot":                      {"divergence", "any redirect", "slot", "", ""},
		"divergence snapshot nodes: word 3 after PING flags": {"divergence", "snapshot nodes", "word 3", "", "PING flags"},
		"divergence X: -ERR a: b after c, not d, not +OK":    {"divergence", "X", "-ERR a: b after c, not d", "+OK", ""},
		"target-hang hang after MEET":                        {"target-hang", "hang", "", "", "MEET"},
		"lacks nodes.conf":                                   {"lacks", "nodes.conf", "", "", ""},
		"set-up: the topology hook fails":                    {"set-up", "", "the topology hook fails", "", ""},
		"divergence GET: ":                                   {Kind: "divergence GET: "},
	} {
		if got := Parse(text); got != key || key.String() != text {
			t.Errorf("%q parses as %#v, and %#v is %q", text, got, key, key)
		}
	}
}
