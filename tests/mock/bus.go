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

// proxyBus forwards the bus port, and shows inspect what arrives. With onlyNodes, it closes the links of puppets.
func proxyBus(conf []byte, clientPort string, inspect func([]byte), onlyNodes bool) {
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
			go forwardBus(c, "127.0.0.2:"+port, inspect)
		}
	}()
}

var panicText = regexp.MustCompile(`panic:[a-z ]+`)

// panicOnRequest panics with the text after "panic:" in a packet.
func panicOnRequest(b []byte) {
	if text := panicText.Find(b); text != nil {
		fmt.Printf("%s\n\ngoroutine 1 [running]:\nmain.parse()\n\t/src/parse.go:1 +0x1\n", text)
		os.Exit(2)
	}
}

func forwardBus(c net.Conn, backend string, inspect func([]byte)) {
	defer c.Close()
	s, err := net.Dial("tcp", backend)
	if err != nil {
		return
	}
	defer s.Close()
	go func() {
		relay(c, func(b []byte) {
			inspect(b)
			_, _ = s.Write(b) // the other direction ends too
		})
		_ = s.(*net.TCPConn).CloseWrite() // closing it whole would discard what the node has not read yet
	}()
	_, _ = io.Copy(c, s) // the link is closed either way
}
