// Command mock is a server for the scripts of cmd/slotdiff: the bundled node on 127.0.0.2 behind a proxy on 127.0.0.1, which misbehaves
// when a command has the word "trigger". It is a program of its own because the scripts start it hundreds of times.
//
//	mock MODE [ARG...] CONF
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/node/server"
	"github.com/slotdiff/slotdiff/tests/flawed"
)

// hostile is text that a terminal or a CI runner would obey.
const hostile = "\x1b[2J\x1b]0;title\a ##[error]old ##vso[task.complete] | x\r::error title=CR::injected"

func main() {
	mode, args, conf := os.Args[1], os.Args[2:len(os.Args)-1], os.Args[len(os.Args)-1]
	if mode == "hostile-log" {
		fmt.Printf("::error title=LOG::injected\n%s\n  ::stop-commands::x\n", hostile)
		os.Exit(1)
	}
	text, err := os.ReadFile(conf)
	if err != nil {
		panic(err)
	}
	ports := regexp.MustCompile(`(?m)^port "?(\d+)`).FindAllSubmatch(text, -1)
	port := string(ports[len(ports)-1][1])
	nodeArgs, young := []string{conf, "--bind", "127.0.0.2"}, new(flawed.Proxy)
	if mode == "flawed" { // its argument is a [flawed.Server] as JSON, without the braces
		if err := json.Unmarshal([]byte("{"+args[0]+"}"), &young.Server); err != nil {
			panic(err)
		}
	}
	if young.Managed { // its nodes have to reach each other
		nodeArgs = append(nodeArgs, "--bind-source-addr", "127.0.0.2", "--cluster-announce-ip", "127.0.0.2")
	}
	if young.OwnBus {
		nodeArgs = append(nodeArgs, "--cluster-config-file", "own.state")
	}
	go func() { os.Exit(server.Main(context.Background(), nodeArgs, io.Discard, os.Stderr)) }()
	for range time.Tick(time.Millisecond) {
		if c, err := net.Dial("tcp", "127.0.0.2:"+port); err == nil {
			c.Close()
			break
		}
	}
	l, err := net.Listen("tcp", "127.0.0.1:"+port)
	if err != nil {
		panic(err)
	}
	if mode != "no-bus" { // without a bus, the probe of every run waits for four seconds
		inspect := young.Inspect
		if mode == "bus-panic" {
			inspect = panicOnRequest
		}
		proxyBus(text, port, inspect, young.OwnBus)
	}
	fmt.Println("Ready to accept connections")
	for {
		c, err := l.Accept()
		if err != nil {
			panic(err)
		}
		if mode != "flawed" {
			go proxy(c, "127.0.0.2:"+port, mode, args)
		} else if node, err := net.Dial("tcp", "127.0.0.2:"+port); err == nil {
			go young.Relay(c, node)
		}
	}
}

func proxy(c net.Conn, backend, mode string, args []string) {
	defer c.Close()
	s, err := net.Dial("tcp", backend)
	if err != nil {
		return
	}
	defer s.Close()
	go func() {
		defer c.Close()
		relay(s, func(b []byte) {
			if _, body, ok := bytes.Cut(b, []byte("\r\n")); ok && mode == "hostile-version" && bytes.Contains(b, []byte("redis_version:")) {
				b = bulk(strings.ReplaceAll(strings.TrimSuffix(string(body), "\r\n"), "_version:8.6.3", "_version:8.6.3"+hostile))
			}
			if _, body, ok := bytes.Cut(b, []byte("\r\n")); ok && mode == "no-link-state" && b[0] == '$' && bytes.Contains(b, []byte("myself")) {
				b = bulk(strings.ReplaceAll(strings.TrimSuffix(string(body), "\r\n"), " connected", ""))
			}
			_, _ = c.Write(b) // the next read fails too
		})
	}()
	relay(c, func(b []byte) {
		if ping := []byte("*1\r\n$4\r\nPING\r\n"); mode == "pong-first" {
			_, _ = c.Write(bytes.Repeat([]byte("+PONG\r\n"), bytes.Count(b, ping))) // the next read fails too
			b = bytes.ReplaceAll(b, ping, nil)
		}
		if mode == "replace" { // its arguments are two texts of the same length
			b = bytes.ReplaceAll(b, []byte(args[0]), []byte(args[1]))
		}
		if mode == "edit" && edit(c, backend, b, args) {
			return
		}
		if !bytes.Contains(b, []byte("trigger")) || !misbehave(c, mode, args) {
			_, _ = s.Write(b) // the next read fails too
		}
	})
}

func relay(from net.Conn, handle func([]byte)) {
	for buf := make([]byte, 64<<10); ; {
		n, err := from.Read(buf)
		if err != nil {
			return
		}
		handle(buf[:n])
	}
}

func bulk(s string) []byte { return fmt.Appendf(nil, "$%d\r\n%s\r\n", len(s), s) }

// misbehave answers a command, and reports whether it did.
func misbehave(c net.Conn, mode string, args []string) bool {
	var first, forever []byte
	switch mode {
	case "reply": // PID stands for a value that differs in every run
		first = []byte(strings.ReplaceAll(strings.Join(args, " "), "PID", "p"+strconv.Itoa(os.Getpid())) + "\r\n")
	case "twice":
		first = append(bulk("trigger"), "+OK\r\n"...)
	case "hostile-reply":
		first = bulk("##[error]old\n::error title=REPLY::injected\n")
	case "hostile-error":
		first = []byte("-ERR " + strings.ReplaceAll(hostile, "\r", " ") + "\r\n")
	case "hostile-crash":
		fmt.Printf("panic: %s\n::error title=LOG::injected\n", hostile)
		os.Exit(2)
	case "large":
		first = bulk(strings.Repeat("x", 4<<20))
	case "many":
		first = append([]byte("*100000\r\n"), bytes.Repeat([]byte(":1\r\n"), 100000)...)
	case "endless":
		first, forever = []byte("*1000000\r\n"), bulk(strings.Repeat("x", 1<<20))
	case "pushes": // long ones, so that even a busy machine reaches the size limit before the time limit
		forever = append([]byte(">2\r\n$7\r\nmessage\r\n"), bulk(strings.Repeat("x", 1000))...)
	case "slow-pushes", "silent":
		if len(args) > 0 { // notifies the script that the command has arrived
			_ = os.WriteFile(args[0], nil, 0o644) // the script notices
		}
		for range time.Tick(100 * time.Millisecond) {
			if mode == "silent" {
				break
			} else if _, err := c.Write([]byte(">1\r\n+x\r\n")); err != nil {
				break
			}
		}
	default:
		return false
	}
	_, err := c.Write(first)
	for err == nil && forever != nil {
		_, err = c.Write(forever)
	}
	return true
}
