//go:build slow

package judgetest

import "os"

// Only this file and faulty.go are compiled into the server.
func init() {
	if len(os.Args) == 4 && os.Args[1] == "faulty" {
		serve(os.Args[2], os.Args[3])
	}
}
