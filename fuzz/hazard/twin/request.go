package twin

import (
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/slot"
)

// maxWords has the length beyond which Redis refuses a CLUSTER subcommand.
var maxWords = map[string]int{
	"FLUSHSLOTS": 2, "BUMPEPOCH": 2, "SAVECONFIG": 2, "FORGET": 3, "REPLICATE": 3, "COUNT-FAILURE-REPORTS": 3, "SET-CONFIG-EPOCH": 3,
	"RESET": 3, "FAILOVER": 3, "MEET": 5, "SETSLOT": 5,
}

// Request converts a CLUSTER command to a request for the core. It returns false for a command that is malformed or does not affect the
// core.
func Request(args []string) (cluster.Request, bool) {
	if len(args) < 2 || !strings.EqualFold(args[0], "CLUSTER") {
		return nil, false
	}
	word := func(i int) string {
		if i < len(args) {
			return args[i]
		}
		return ""
	}
	name := strings.ToUpper(args[1])
	if most, limited := maxWords[name]; limited && len(args) > most {
		return nil, false
	}
	switch name {
	case "MEET":
		port, err := strconv.ParseInt(word(3), 10, 64)
		cport := port + 10000
		if err == nil && len(args) > 4 {
			cport, err = strconv.ParseInt(args[4], 10, 64)
		}
		return cluster.Meet{IP: word(2), Port: port, CPort: cport}, err == nil
	case "FORGET":
		return cluster.Forget{Node: word(2)}, true
	case "REPLICATE":
		return cluster.Replicate{Node: word(2)}, true
	case "COUNT-FAILURE-REPORTS":
		return cluster.CountFailureReports{Node: word(2)}, true
	case "ADDSLOTS", "DELSLOTS":
		var slots []int
		for _, a := range args[2:] {
			slots = append(slots, slotOf(a))
		}
		if name == "ADDSLOTS" {
			return cluster.AddSlots{Slots: slots}, len(slots) > 0
		}
		return cluster.DelSlots{Slots: slots}, len(slots) > 0
	case "ADDSLOTSRANGE", "DELSLOTSRANGE":
		var ranges []cluster.Range
		for i := 2; i+1 < len(args); i += 2 {
			ranges = append(ranges, cluster.Range{Start: slotOf(args[i]), End: slotOf(args[i+1])})
		}
		if name == "ADDSLOTSRANGE" {
			return cluster.AddSlotsRange{Ranges: ranges}, len(args) > 3 && len(args)%2 == 0
		}
		return cluster.DelSlotsRange{Ranges: ranges}, len(args) > 3 && len(args)%2 == 0
	case "FLUSHSLOTS":
		return cluster.FlushSlots{}, true
	case "BUMPEPOCH":
		return cluster.BumpEpoch{}, true
	case "SET-CONFIG-EPOCH":
		n, err := strconv.ParseInt(word(2), 10, 64)
		return cluster.SetConfigEpoch{Epoch: n}, err == nil
	case "SAVECONFIG":
		return cluster.SaveConfig{}, true
	case "RESET":
		hard := strings.EqualFold(word(2), "HARD")
		return cluster.Reset{Hard: hard}, hard || len(args) == 2 || strings.EqualFold(word(2), "SOFT")
	case "FAILOVER":
		options := map[string]cluster.FailoverOption{
			"": cluster.FailoverDefault, "FORCE": cluster.FailoverForce, "TAKEOVER": cluster.FailoverTakeover,
		}
		option, known := options[strings.ToUpper(word(2))]
		return cluster.Failover{Option: option}, known
	case "SETSLOT":
		actions := map[string]cluster.SetSlotAction{
			"MIGRATING": cluster.SetSlotMigrating, "IMPORTING": cluster.SetSlotImporting, "STABLE": cluster.SetSlotStable,
			"NODE": cluster.SetSlotNode,
		}
		return cluster.SetSlot{Slot: slotOf(word(2)), Action: actions[strings.ToUpper(word(3))], Node: word(4)}, true
	}
	return nil, false
}

func slotOf(word string) int {
	n, err := strconv.Atoi(word)
	if err != nil || n < 0 || n >= slot.Count {
		return cluster.BadSlot
	}
	return n
}
