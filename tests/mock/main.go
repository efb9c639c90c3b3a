// Command mock is the server of package faulty. It is a program of its own because tests start it hundreds of times.
//
//	mock KIND [ARG...] CONF    with one fault in the stream of bytes
//	mock flawed JSON CONF      with the fields of a [faulty.Server], without the braces
//	mock file FILE CONF        with a [faulty.Server] as JSON
package main

import (
	"encoding/json"
	"os"

	"github.com/slotdiff/slotdiff/tests/faulty"
)

func main() {
	mode, args, conf := os.Args[1], os.Args[2:len(os.Args)-1], os.Args[len(os.Args)-1]
	var s faulty.Server
	var err error
	switch mode {
	case "flawed":
		err = json.Unmarshal([]byte("{"+args[0]+"}"), &s)
	case "file":
		var text []byte
		if text, err = os.ReadFile(args[0]); err == nil {
			err = json.Unmarshal(text, &s)
		}
	default:
		s.Kind, s.Args = faulty.Kind(mode), args
	}
	if err != nil {
		panic(err)
	}
	s.Serve(conf)
}
