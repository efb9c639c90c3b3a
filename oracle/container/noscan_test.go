package container

import (
	"os"
	"testing"

	"github.com/testcontainers/testcontainers-go"
)

// The library hashes its parent's pid into a name of 64 digits if it has read the process table. Otherwise it draws a UUID.
func TestLibraryReadsNoProcessTable(t *testing.T) {
	if err := configureLibrary(); err != nil { // the library reads its settings once, at the first call
		t.Fatal(err)
	}
	const lengthOfUUID = 36
	if id := testcontainers.SessionID(); len(id) != lengthOfUUID {
		t.Errorf("the session is %s", id)
	}
	if os.Getenv("HOST_PROC") == os.DevNull {
		t.Error("the servers would inherit HOST_PROC")
	}
}
