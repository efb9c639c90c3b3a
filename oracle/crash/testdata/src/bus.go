// A packet parser with one bug for each argument.
package main

import (
	"encoding/binary"
	"fmt"
	"os"
	"sync"
)

type link struct{ packets int }

func (l *link) count()           { l.packets++ }
func readLength(p []byte) uint32 { return binary.BigEndian.Uint32(p[4:]) }

func processPacket(bug string) {
	var wg sync.WaitGroup
	var mu sync.Mutex
	var l *link
	switch bug {
	case "index":
		readLength([]byte("RCmb\x00"))
	case "nil":
		l.count()
	case "unlock":
		mu.Unlock()
	case "race":
		l = new(link)
		wg.Go(l.count)
		wg.Go(l.count)
		wg.Wait()
	}
}

func main() {
	fmt.Println("listening")
	processPacket(os.Args[1])
	fmt.Println("still serving")
}
