package replay

import (
	"bytes"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/bus/vectors"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/peer/packettext"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Both senders of an input's case send exactly its bytes, whether they are written as fields or as hex.
func TestInputCaseSendsTheBytes(t *testing.T) {
	dir := t.TempDir()
	if _, err := vectors.Export(dir, "go"); err != nil {
		t.Fatal(err)
	}
	files, _ := filepath.Glob(filepath.Join(dir, "*"))
	odd, err := bus.Build(bus.Header{}, []string{"PUBLISH", `channel="$p.id # |"`, `message="a b"`}, nil)
	if err != nil || len(files) == 0 {
		t.Fatal(err, files)
	}
	inputs := [][]byte{odd, append(bytes.Repeat(odd, packettext.MaxFrames+2), "rest"...)}
	for _, file := range files {
		input, err := ReadInput(file)
		if err != nil {
			t.Fatal(err)
		}
		inputs = append(inputs, input)
	}
	for _, input := range inputs {
		c, err := scenario.Parse("x.case", InputCase("a\nname", input))
		if err == nil {
			err = verb.Check(c)
		}
		if err != nil {
			t.Fatalf("%s: %v", Describe(input), err)
		}
		sent := map[string][]byte{}
		for _, p := range verb.Packets(c) {
			sent[p.Step.Actor] = append(sent[p.Step.Actor], p.Frame...)
		}
		if !bytes.Equal(sent["u"], input) || !bytes.HasSuffix(sent["p"], input) {
			t.Errorf("%s: other bytes are sent", Describe(input))
		}
	}
	ping, _ := ReadInput(filepath.Join(dir, "valid-ping-hostname"))
	if text := string(InputCase("x", ping)); !strings.Contains(text, "\next hostname \"node.example\"\n") {
		t.Errorf("a valid packet is not written as fields:\n%s", text)
	}
}

func TestReadInput(t *testing.T) {
	for content, want := range map[string]string{
		"\xff\xfe\x00": "\xff\xfe\x00",
		"cafe":         "cafe",
		"\xef\xbb\xbfgo test fuzz v1\r\n[]byte(\"a\\r\\n\")\r\n": "a\r\n",
		"52 43 6d 62 00\n":   "RCmb\x00",
		"":                   "is empty",
		"PK\x03\x04":         "is an archive",
		"node a\n----\nok\n": "looks like a case",
	} {
		file := setuptest.Write(t, filepath.Join(t.TempDir(), "input"), content)
		if got, err := ReadInput(file); string(got) != want && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%q: got %q, %v; want %q", content, got, err, want)
		}
	}
}

func TestFlagsOfARecordedCommand(t *testing.T) {
	const target = "cmd:sh -c 'x \"$0\"'\t100%"
	line := evidence.ReplayCommand(evidence.Replay{Case: "my replay.case", Mode: "strict", Seed: 7, Target: target})
	flags, control, err := Record{Command: evidence.WithCase(line, "a 'b'.case")}.Flags(nil)
	if want := []Flag{{"mode", "strict"}, {"seed", "7"}, {"target", target}}; err != nil || control || !slices.Equal(flags, want) {
		t.Errorf("got %q, %v, %v", flags, control, err)
	}
}

func TestSwitchOfARecordedCommandTakesNoValue(t *testing.T) {
	defined := new(pflag.FlagSet)
	isNew := defined.Bool("new", false, "")
	flags, _, err := Record{Command: "slotdiff replay x --new --later 1 --seed=2"}.Flags(defined)
	if want := []Flag{{"new", "true"}, {"later", "1"}, {"seed", "2"}}; err != nil || *isNew || !slices.Equal(flags, want) {
		t.Errorf("got %q, %v; --new was set: %t", flags, err, *isNew)
	}
	for _, damaged := range []string{"--seed", "--new stray"} {
		if _, _, err := (Record{Command: "slotdiff replay x " + damaged}).Flags(defined); err == nil {
			t.Errorf("%q is accepted", damaged)
		}
	}
}
