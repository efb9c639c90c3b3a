package client

import "strings"

// Missing is a set of commands that a server does not have, among those that the harness sends on its own. The zero value is a server
// that has them all.
type Missing uint16

// The commands that a server may be missing.
const (
	NoClusterNodes Missing = 1 << iota
	NoClusterMyID
	NoClusterInfo
	NoRole
	NoInfoReplication
	NoDBSize
	NoKeys
	NoCountKeysInSlot
	NoGetKeysInSlot
	NoSaveConfig
	// NoPipelines is no command: the replies to a pipeline are out of order or incomplete.
	NoPipelines
)

// OptionalCommand says how to find out whether a server has a command.
type OptionalCommand struct {
	Bit  Missing
	Name string
	// Example succeeds on any server that has the command, with a reply that contains Contains.
	Example  []string
	Contains string
}

// Optional lists the commands of [Missing].
var Optional = []OptionalCommand{
	{NoClusterNodes, "CLUSTER NODES", []string{"CLUSTER", "NODES"}, ""},
	{NoClusterMyID, "CLUSTER MYID", []string{"CLUSTER", "MYID"}, ""},
	{NoClusterInfo, "CLUSTER INFO", []string{"CLUSTER", "INFO"}, ""},
	{NoRole, "ROLE", []string{"ROLE"}, ""},
	{NoInfoReplication, "INFO replication", []string{"INFO", "replication"}, "role:"},
	{NoDBSize, "DBSIZE", []string{"DBSIZE"}, ""},
	{NoKeys, "KEYS", []string{"KEYS", "slotdiff:probe"}, ""},
	{NoCountKeysInSlot, "CLUSTER COUNTKEYSINSLOT", []string{"CLUSTER", "COUNTKEYSINSLOT", "0"}, ""},
	{NoGetKeysInSlot, "CLUSTER GETKEYSINSLOT", []string{"CLUSTER", "GETKEYSINSLOT", "0", "1"}, ""},
	{NoSaveConfig, "CLUSTER SAVECONFIG", []string{"CLUSTER", "SAVECONFIG"}, ""},
}

// String lists the commands.
func (m Missing) String() string {
	var names []string
	for _, c := range Optional {
		if m&c.Bit != 0 {
			names = append(names, c.Name)
		}
	}
	if m&NoPipelines != 0 {
		names = append(names, "pipelines")
	}
	return strings.Join(names, ", ")
}
