package server

import (
	"os"
	"strings"
	"unsafe"

	"github.com/slotdiff/slotdiff/node/command/config"
)

// titleMemory is where the system reads the command line of this process; nil: the process is not that of one node.
var titleMemory []byte

// program is with what the process was started.
var program string

// takeTitle makes room for a title: all arguments, and the environment, which lies behind them, move to other memory. Who has read them
// before has what the title says.
// Mirrors setproctitle.c:spt_init.
func takeTitle() {
	program = strings.Clone(os.Args[0])
	area := unsafe.StringData(os.Args[0])
	size := uintptr(0)
	environ := os.Environ()
	for _, s := range append(append([]string{}, os.Args...), environ...) {
		if len(s) == 0 || unsafe.StringData(s) != (*byte)(unsafe.Add(unsafe.Pointer(area), size)) {
			break // it was changed already, and lies elsewhere
		}
		size += uintptr(len(s)) + 1
	}
	for i, a := range os.Args {
		os.Args[i] = strings.Clone(a)
	}
	for i, s := range environ {
		environ[i] = strings.Clone(s)
	}
	os.Clearenv()
	for _, s := range environ {
		if name, value, ok := strings.Cut(s[1:], "="); ok { // a name may begin with =
			_ = os.Setenv(s[:1]+name, value) // it was one before
		}
	}
	if size > 0 {
		titleMemory = unsafe.Slice(area, size)
	}
}

// showTitle makes ps show the node by the directive proc-title-template. Mirrors server.c:redisSetProcTitle.
func showTitle(cfg *config.Config, file string) {
	if titleMemory == nil || !cfg.Bool("set-proc-title") {
		return
	}
	title := processTitle(cfg, file)
	n := copy(titleMemory[:len(titleMemory)-1], title)
	clear(titleMemory[n:])
}

// processTitle fills in the template.
func processTitle(cfg *config.Config, file string) string {
	if file == "" {
		file = "-"
	}
	addr, mode := "*", ""
	if cfg.Bool("cluster-enabled") {
		mode = "[cluster]"
	}
	if words := strings.Fields(cfg.Text("bind")); len(words) > 0 {
		addr = words[0]
	}
	return strings.Trim(strings.NewReplacer(
		"{{", "{", "{title}", program, "{listen-addr}", addr+":"+cfg.Text("port"), "{server-mode}", mode, "{port}", cfg.Text("port"),
		"{tls-port}", cfg.Text("tls-port"), "{unixsocket}", cfg.Text("unixsocket"), "{config-file}", file,
	).Replace(cfg.Text("proc-title-template")), " ")
}
