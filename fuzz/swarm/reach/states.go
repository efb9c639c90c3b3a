package reach

import (
	"slices"
	"strings"
)

// reported maps each state of a node to the substrings that indicate it in a reply. Any one is enough.
var reported = map[string][]string{
	"master":               {"role:master"},
	"replica":              {"role:slave"},
	"loading":              {"\nloading:1"},
	"loading-beside-data":  {"async_loading:1"},
	"saving":               {"rdb_bgsave_in_progress:1"},
	"appending":            {"aof_enabled:1"},
	"rewriting":            {"aof_rewrite_in_progress:1"},
	"sending-a-snapshot":   {"state=wait_bgsave", "state=send_bulk", "state=bg_transfer"},
	"receiving-a-snapshot": {"master_sync_in_progress:1"},
	"without-its-master":   {"master_link_status:down"},
	"with-two-replicas":    {"connected_slaves:2"},
	"paused":               {"paused_reason:client"},
	"failing-over":         {"paused_reason:failover"},
	"shutting-down":        {"shutdown_in_milliseconds:"},
	"busy":                 {"-BUSY "},
	"migrating":            {"->-"},
	"importing":            {"-<-"},
	"moving-a-slot":        {"slot_migration_active_tasks:1", "\nsnapshotting\r", "\nreceiving-snapshot\r", "\nreplicating\r"},
}

// counted maps a state to the INFO field that is nonzero in that state.
var counted = map[string]string{
	"with-blocked-clients": "blocked_clients", "with-tracking-clients": "tracking_clients", "with-watching-clients": "watching_clients",
	"with-subscribers": "pubsub_clients", "with-a-memory-limit": "maxmemory", "with-io-threads": "io_threads_active",
}

// nodeStates reads the reply to INFO, or to a query about the cluster.
func nodeStates(reply string) (states []string) {
	for name, texts := range reported {
		if slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(reply, text) }) {
			states = append(states, name)
		}
	}
	for name, field := range counted {
		if _, value, has := strings.Cut(reply, "\n"+field+":"); has && !strings.HasPrefix(value, "0") {
			states = append(states, name)
		}
	}
	return states
}

// connectionStates reads the reply to CLIENT INFO. Each flag is a state, whatever it means on this server.
func connectionStates(reply string) (states []string) {
	for field := range strings.FieldsSeq(reply) {
		switch name, value, _ := strings.Cut(field, "="); {
		case name == "flags" && value != "N":
			for _, flag := range value {
				states = append(states, "client-flag-"+string(flag))
			}
		case field == "resp=3":
			states = append(states, "client-resp3")
		case name == "user" && value != "default":
			states = append(states, "client-logged-in")
		case name == "watch" && value != "0":
			states = append(states, "client-watching")
		}
	}
	return states
}
