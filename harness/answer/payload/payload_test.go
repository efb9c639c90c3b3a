package payload

import "testing"

// Redis 8.6.3 dumped this library. Two bytes of its checksum are a Greek letter.
func TestChecksumThatLooksLikeText(t *testing.T) {
	const dumped = `"\xf5@L#!lua name=l\nredis.register_function('f', function(keys, args) return 1 end)\r\x00\xcc\xe9\xf0ͻ8%d"`
	if p, _ := Parse(dumped); !p.Intact || p.Version != 13 {
		t.Errorf("got %+v", p)
	}
}
