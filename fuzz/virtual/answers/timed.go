package answers

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/harness/observe/counts"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file compares the numbers that a mask hides only because they depend on real time, such as uptime. In virtual time they repeat, provided that
// both builds answer at the same instant.

// timedNumber is a number in a reply that is masked in real time, but can be compared in virtual time.
type timedNumber struct {
	// mask is the name of the mask that hides the number. subject and name label a difference in the number, as in "INFO", "lag".
	mask, subject, name string
	// pattern captures the number in the RESP text of a reply.
	pattern *lazyre.Regexp
	// tolerates, if not nil, reports whether two values in a reply during a step are close enough.
	tolerates func(p Pair, want, got int64, step int) bool
}

func ofClient(name string) timedNumber {
	return ofCommand("client-"+name, "a client", name, ` laddr=[^\n]*? `+name+`=(\d+)`)
}

func (n timedNumber) within(tolerates func(p Pair, want, got int64, step int) bool) timedNumber {
	n.tolerates = tolerates
	return n
}

func ofCommand(mask, command, name, pattern string) timedNumber {
	return timedNumber{mask: mask, subject: command, name: name, pattern: lazyre.New(pattern)}
}

func ofInfo(mask, name string) timedNumber {
	return ofCommand(mask, "INFO", name, `\n`+name+`:(\d+)`)
}

var (
	clientNumbers = []timedNumber{ofClient("age"), ofClient("idle"), ofClient("tot-net-out").within(otherReplies)}
	// timedNumbers has the timed numbers of each command. INFO's traffic counters and replication offsets are missing here, because they are compared
	// with INFO's other fields.
	timedNumbers = map[string][]timedNumber{
		"CLIENT INFO": clientNumbers,
		"CLIENT LIST": clientNumbers,
		"INFO": {
			ofInfo("info-server-time-usec", "server_time_usec"),
			ofInfo("info-uptime-in-seconds", "uptime_in_seconds"),
			ofInfo("info-lru-clock", "lru_clock"),
			ofInfo("info-rdb-last-save-time", "rdb_last_save_time"),
			ofInfo("info-master-last-io-seconds-ago", "master_last_io_seconds_ago"),
			ofCommand("info-slave-lag", "INFO", "lag", `,lag=(\d+)`),
		},
		"CLUSTER SHARDS": {ofCommand("shards-replication-offset", "CLUSTER SHARDS", "replication-offset", `replication-offset\r\n:(\d+)`)},
		"ROLE":           {ofCommand("role-offset", "ROLE", "offset", `(?:master|connected)\r\n:(\d+)`)},
		"TIME":           {ofCommand("time", "TIME", "seconds", `^\*2\r\n\$\d+\r\n(\d+)`)},
		"LASTSAVE":       {ofCommand("lastsave", "LASTSAVE", "seconds", `^:(\d+)`)},
		"CLUSTER INFO": {
			ofCommand("cluster-stats-messages", "CLUSTER INFO", "messages", `cluster_stats_messages_(?:sent|received):(\d+)`).within(anEighth),
		},
	}
)

// in returns all values of the number in a reply. They are sorted, the largest first, because the order of the reply's lines may be masked.
func (n timedNumber) in(a Answer) (values []int64) {
	for _, m := range n.pattern.FindAllStringSubmatch(a.Text, -1) {
		value, _ := strconv.ParseInt(m[1], 10, 64) // too many digits give the largest number
		values = append(values, value)
	}
	slices.SortFunc(values, func(a, b int64) int { return cmp.Compare(b, a) })
	return values
}

// compareTimed returns the first difference in each timed number of a reply. A number that one reply lacks is left to the comparison of the masked
// text.
func (p Pair) compareTimed(want, got Answer) (found []Difference) {
	if !p.ofTwoSeeds && !p.Reference.Times[want.Place].Equal(p.Target.Times[got.Place]) {
		return nil
	}
	for _, n := range timedNumbers[want.Command] {
		wanted, received := n.in(want), n.in(got)
		for i := 0; i < len(wanted) && len(wanted) == len(received); i++ {
			w, g := wanted[i], received[i]
			if w == g || n.tolerates != nil && n.tolerates(p, w, g, want.At) {
				continue
			}
			found = append(found, Difference{
				Kind: Field, Part: n.mask, Symptom: symptom(n.subject, "%s", n.name), About: want.Command + " " + n.name, Want: fmt.Sprint(w), Got: fmt.Sprint(g),
			})
			break
		}
	}
	return found
}

// anEighth reports whether two counts of traffic are close enough, with the tolerance that applies to the traffic counters in INFO.
func anEighth(_ Pair, want, got int64, _ int) bool {
	return !counts.Differs(counts.Gap{Name: "total_net_output_bytes", Want: want, Got: got})
}

// otherReplies is the tolerance for the bytes that a client was sent. Beyond anEighth, it allows the bytes by which the two builds' answers so far
// differ in length, for example because they contain a version or a size of memory.
func otherReplies(p Pair, want, got int64, step int) bool {
	if anEighth(p, want, got, step) {
		return true
	}
	longer := map[Place]int64{}
	for sign, t := range map[int64]*Transcript{-1: p.Reference, 1: p.Target} {
		for _, a := range t.all {
			if a.At <= step {
				longer[a.Place] += sign * int64(len(a.Text))
			}
		}
	}
	unexplained := max(want-got, got-want)
	for _, n := range longer {
		unexplained -= max(n, -n)
	}
	return unexplained <= 0
}
