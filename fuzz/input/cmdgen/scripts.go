package cmdgen

import (
	"crypto/sha1"
	_ "embed"
	"encoding/hex"
	"strings"
)

//go:embed scripts.txt
var scriptsText string

// scripts are the bodies for EVAL, one for each paragraph of the file. They use declared and undeclared keys and various flags, and some fail.
// No result depends on hash table order or on time.
var scripts = Texts(strings.Split(strings.TrimSpace(scriptsText), "\n\n")...)

// library is the source for FUNCTION LOAD.
var library = []byte("#!lua name=l\nredis.register_function('f', function(k,a) return redis.call('GET',k[1]) end)\n" +
	"redis.register_function{function_name='g', callback=function(k,a) return #k end, flags={'no-writes'}}")

func digestOf(script []byte) []byte {
	sum := sha1.Sum(script)
	return []byte(hex.EncodeToString(sum[:]))
}
