package plan

import (
	"bytes"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/sim"
)

// Every schedule follows from its seed, keeps to the enabled faults and survives its text form.
func TestGenerate(t *testing.T) {
	for seed := range uint64(600) {
		opts := Options{Shards: MinShards + int(seed%14), Replicas: int(seed%5) - 1, Faults: All &^ Faults(seed), Upgrade: seed%7 == 0}
		means := Means{Virtual: seed%4 < 2, Addresses: seed%3 > 0, IPs: seed%3 > 1}
		text, _ := Generate(seed, opts, means).MarshalText()
		if again, _ := Generate(seed, opts, means).MarshalText(); !bytes.Equal(text, again) {
			t.Fatalf("seed %d gives two schedules", seed)
		}
		var s sim.Schedule
		err := s.UnmarshalText(text)
		if err == nil {
			err = Validate(&s, opts.Faults)
		}
		if err == nil {
			err = Validate(InRealTime(&s), opts.Faults)
		}
		isChurn := Light(&s.Setup) && !IsHasty(&s.Setup)
		exceedsMeans := (s.Engine == Virtual) != means.Virtual || Addresses(&s.Setup) != "" && !means.Addresses || ChangesIPs(&s.Setup) && !means.IPs
		if err != nil || Upgrades(&s) != opts.Upgrade || isChurn && Replicas(&s.Setup) != 1 || exceedsMeans {
			t.Fatalf("%v\n%s", err, text)
		}
	}
}

// Light schedules bring the failovers, and every kind of fault is still compared with the reference under the full workload.
func TestThemes(t *testing.T) {
	const rotations = 10
	var compared Faults
	failovers := 0
	for seed := range uint64(rotations * Themes) {
		s := Generate(seed, Options{Shards: MinShards, Replicas: -1, Faults: All}, Means{})
		for _, ev := range s.Events {
			if need, _ := Needs(ev.Op); NeedsReference(s) {
				compared |= need
			} else if need != 0 && Light(&s.Setup) {
				failovers++
			}
		}
	}
	if compared != All || failovers < 100*rotations {
		t.Errorf("%d failovers; compared: %s", failovers, compared)
	}
}

// Storms have every op that needs virtual time, and are denser than any other schedule with random faults.
func TestStorms(t *testing.T) {
	var all []byte
	var events, millis int64
	for seed := range uint64(100) {
		s := Generate(seed, Options{Shards: MinShards, Replicas: -1, Faults: All}, Means{Virtual: true, Addresses: true, IPs: true})
		if IsHasty(&s.Setup) != (seed%stormPeriod != 0) {
			t.Fatalf("seed %d has the settings %s", seed, s.Config)
		}
		if IsHasty(&s.Setup) {
			text, _ := s.MarshalText()
			all = append(all, text...)
			for _, ev := range s.Events {
				events, millis = events+1, millis+ev.After
			}
		}
	}
	for _, want := range []string{
		"before-persist", "after-persist", "after-sends", " cut ", " half-open ", " skew ",
		"addresses:new,", "addresses:reused", "addresses:new-ip", "addresses:swapped-ip",
	} {
		if !bytes.Contains(all, []byte(want)) {
			t.Errorf("no storm has %q", want)
		}
	}
	if millis/events > 400 {
		t.Errorf("events are %d ms apart", millis/events)
	}
}

func TestValidateRefuses(t *testing.T) {
	for _, text := range []string{
		"cluster nodes=7 masters=3",
		"cluster nodes=6 masters=3 config=cluster-announce-ip:127.0.0.9",
		"cluster nodes=6 masters=3\n+0 skew host=n0 rate=900",
		"cluster nodes=6 masters=3\n+0 half-open from=n0 to=n1",
		"cluster nodes=6 masters=3 config=addresses:old",
		"cluster engine=virtual nodes=6 masters=3\n+0 skew host=n0 rate=900",
		"cluster nodes=6 masters=3\n+0 move lo=5460 hi=5460 to=n1",
		"cluster nodes=6 masters=3\n+0 kill host=n0",
	} {
		var s sim.Schedule
		if err := s.UnmarshalText([]byte(text)); err != nil {
			t.Fatal(err)
		}
		if Validate(&s, All&^Kill) == nil {
			t.Errorf("accepted: %s", text)
		}
	}
}
