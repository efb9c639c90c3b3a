package main

import (
	"fmt"
	"io"
	"net"
	"os"
	"regexp"
	"strconv"
	"strings"
)

// proxyBus forwards the bus port. If panics is set, the program panics with the text after "panic:" in a packet. With onlyNodes, it
// closes the links of puppets.
func proxyBus(conf []byte, clientPort string, panics, onlyNodes bool) {
	n, _ := strconv.Atoi(clientPort) // it has only digits
	port := strconv.Itoa(n + 10000)
	if m := regexp.MustCompile(`(?m)^cluster-port "?([1-9]\d*)`).FindSubmatch(conf); m != nil {
		port = string(m[1])
	}
	l, err := net.Listen("tcp", "127.0.0.1:"+port)
	if err != nil {
		panic(err)
	}
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			if onlyNodes && !strings.HasPrefix(c.RemoteAddr().String(), "127.0.0.2:") {
				c.Close()
				continue
			}
			go forwardBus(c, "127.0.0.2:"+port, panics)
		}
	}()
}

var panicText = regexp.MustCompile(`panic:[a-z ]+`)

func forwardBus(c net.Conn, backend string, panics bool) {
	defer c.Close()
	s, err := net.Dial("tcp", backend)
	if err != nil {
		return
	}
	defer s.Close()
	go func() {
		defer c.Close()
		_, _ = io.Copy(c, s) // the link is closed either way
	}()
	relay(c, func(b []byte) {
		if text := panicText.Find(b); text != nil && panics {
			fmt.Printf("%s\n\ngoroutine 1 [running]:\nmain.parse()\n\t/src/parse.go:1 +0x1\n", text)
			os.Exit(2)
		}
		_, _ = s.Write(b) // the next read fails too
	})
}
