// Command toy is the server of package toytest. Its argument, if any, is a configuration file. It logs only what LOG sends.
package main

import (
	"flag"
	"fmt"
	"log"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/wire/resp"
)

var (
	port    = flag.String("port", "0", "the port, unless the file names one")
	refuses = flag.String("refuses", "", "directives at which it exits")
	names   = flag.Bool("names", false, "name the refused directive")
	pong    = flag.String("pong", "+PONG", "the reply to PING")
	lacks   = flag.String("lacks", "", "a command that it does not have")
	reads   = flag.String("reads", "", "a file that must exist")
	daemon  = flag.Bool("daemon", false, "serve in a new session, and exit")
	helper  = flag.Bool("helper", false, "start a child in a new session")
	role    = os.Getenv("TOY_ROLE")
	child   int
	keys    atomic.Int64
)

func main() {
	log.SetFlags(0)
	flag.Parse()
	if role == "helper" {
		time.Sleep(time.Minute)
		return
	}
	if *daemon && role == "" {
		detach("daemon")
		return
	}
	if *helper {
		child = detach("helper")
	}
	if *reads != "" {
		read(*reads)
	}
	if flag.NArg() > 0 {
		configure(read(flag.Arg(0)))
	}
	l, err := net.Listen("tcp", "127.0.0.1:"+*port)
	for err == nil {
		var c net.Conn
		if c, err = l.Accept(); err == nil {
			go serve(c)
		}
	}
	log.Fatal(err)
}

func read(name string) string {
	text, err := os.ReadFile(name)
	if err != nil {
		log.Fatal(err)
	}
	return string(text)
}

func detach(role string) int {
	cmd := exec.Command(os.Args[0], os.Args[1:]...)
	cmd.Env, cmd.Dir, cmd.SysProcAttr = append(os.Environ(), "TOY_ROLE="+role), "/", &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		log.Fatal(err)
	}
	return cmd.Process.Pid
}

func configure(text string) {
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		switch refused := slices.Contains(strings.Split(*refuses, ","), name); {
		case refused && *names:
			log.Fatalf("unknown directive %s; cannot save", name)
		case refused:
			log.Fatal("bad configuration")
		case name == "port":
			*port = value
		}
	}
}

func serve(c net.Conn) {
	defer c.Close()
	for r := resp.NewCommandReader(c, resp.CommandLimits{}); ; {
		args, err := r.ReadCommand()
		if err != nil {
			return
		}
		fmt.Fprint(c, answer(strings.ToUpper(string(args[0])), string(args[len(args)-1])), "\r\n")
	}
}

func answer(command, last string) string {
	switch command {
	case *lacks:
	case "PING":
		return *pong
	case "PID":
		return fmt.Sprint(":", os.Getpid())
	case "CHILD":
		return fmt.Sprint(":", child)
	case "GETENV":
		return "+" + os.Getenv(last)
	case "LOG":
		log.Print(last)
		return "+OK"
	case "EXIT":
		os.Exit(3)
	case "SET":
		keys.Add(1)
		return "+OK"
	case "FLUSHDB":
		keys.Store(0)
		return "+OK"
	case "DBSIZE":
		return fmt.Sprint(":", keys.Load())
	}
	return "-ERR unknown command"
}
