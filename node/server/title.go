package server

import (
	"cmp"
	"os"
	"strings"
	"unsafe"

	"github.com/slotdiff/slotdiff/node/command/config"
)

// titleMemory is the memory from which the system reads this process's command line. It is nil if the node is embedded or hosted.
var titleMemory []byte

// program is the original os.Args[0].
var program string

// initTitle makes room for a process title by copying the arguments, and the environment that follows them, to other memory. Any string
// taken from them before this call will be overwritten by the title. Mirrors setproctitle.c:spt_init.
func initTitle() {
	program = strings.Clone(os.Args[0])
	area := unsafe.StringData(os.Args[0])
	size := uintptr(0)
	environ := os.Environ()
	for _, s := range append(append([]string{}, os.Args...), environ...) {
		if len(s) == 0 || unsafe.StringData(s) != (*byte)(unsafe.Add(unsafe.Pointer(area), size)) {
			break // already replaced, so no longer in the original area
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
			_ = os.Setenv(s[:1]+name, value) // it was a valid variable before
		}
	}
	if size > 0 {
		titleMemory = unsafe.Slice(area, size)
	}
}

// showTitle sets the title that ps shows, from proc-title-template. Mirrors server.c:redisSetProcTitle.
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
	addr, mode := "*", ""
	if cfg.Bool("cluster-enabled") {
		mode = "[cluster]"
	}
	if words := strings.Fields(cfg.Text("bind")); len(words) > 0 {
		addr = words[0]
	}
	return strings.Trim(strings.NewReplacer(
		"{{", "{", "{title}", program, "{listen-addr}", addr+":"+cfg.Text("port"), "{server-mode}", mode, "{port}", cfg.Text("port"),
		"{tls-port}", cfg.Text("tls-port"), "{unixsocket}", cfg.Text("unixsocket"), "{config-file}", cmp.Or(file, "-"),
	).Replace(cfg.Text("proc-title-template")), " ")
}
