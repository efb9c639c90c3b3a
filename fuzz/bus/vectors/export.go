package vectors

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	captures "github.com/slotdiff/slotdiff/fixtures/bus"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Formats lists the values that [Export] takes.
func Formats() []string {
	return []string{"all", "libfuzzer", "afl", "cargo-fuzz", "go", "dict", "vectors", "valkey-vectors"}
}

// Export writes the packets to path in a format, and returns a line for each thing written. path is a file for dict and the vectors, and
// a directory otherwise. Files of other names in it are kept, so that it may be a fuzzer's own corpus.
func Export(path, format string) (written []string, err error) {
	files := map[string][]byte{}
	var what string
	switch format {
	case "all":
		for _, part := range [][2]string{
			{"raw", "libfuzzer"}, {"go", "go"}, {"bus.dict", "dict"}, {"vectors.json", "vectors"}, {"vectors-valkey.json", "valkey-vectors"},
		} {
			lines, err := Export(filepath.Join(path, part[0]), part[1])
			if written = append(written, lines...); err != nil {
				return written, err
			}
		}
		return written, nil
	case "libfuzzer", "afl", "cargo-fuzz":
		files = inputs()
		what = fmt.Sprintf("%d packets for libFuzzer, AFL++ and cargo-fuzz", len(files))
	case "go":
		for name, data := range inputs() {
			files[name] = goCorpus(data)
		}
		what = fmt.Sprintf("%d packets for go test -fuzz", len(files))
	case "dict":
		files[""] = dictionary()
		what = fmt.Sprintf("a dictionary of %d tokens", bytes.Count(files[""], []byte("=\"")))
	case "vectors":
		all := load(bus.Redis)
		files[""] = vectorsJSON(bus.Redis, all)
		what = fmt.Sprintf("%d test vectors with the reactions of Redis %s", len(all), redisVersion)
	case "valkey-vectors":
		all := load(bus.Valkey)
		files[""] = vectorsJSON(bus.Valkey, all)
		what = fmt.Sprintf("%d test vectors with the reactions of Valkey %s", len(all), valkeyVersion)
	default:
		return nil, fmt.Errorf("unknown format %q: want one of %s", format, strings.Join(Formats(), ", "))
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		file := filepath.Join(path, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			return nil, err
		}
		if err := os.WriteFile(file, files[name], 0o644); err != nil {
			return nil, err
		}
	}
	return []string{path + ": " + what}, nil
}

// inputs returns the packets of the tables and those captured from Redis and Valkey, by file name.
func inputs() map[string][]byte {
	files := map[string][]byte{}
	for _, s := range slices.Concat(load(bus.Redis), load(bus.Valkey)) {
		files[s.name] = s.data
	}
	for _, c := range slices.Concat(captures.Captures(), captures.ValkeyCaptures()) {
		if c.Source != captures.Handmade {
			files["captured-"+strings.NewReplacer("_", "-", "/", "-").Replace(c.Name)] = c.Frame
		}
	}
	return files
}

// dictionary returns tokens in the format that libFuzzer and AFL++ share.
func dictionary() []byte {
	var b bytes.Buffer
	b.WriteString("# Tokens of the Redis Cluster bus, from slotdiff fuzz corpus export. Numbers are big-endian.\n")
	add := func(name string, token []byte) {
		fmt.Fprintf(&b, `%s="`, strings.ToLower(strings.ReplaceAll(name, "-", "_")))
		for _, c := range token {
			if c < ' ' || c > '~' || c == '"' || c == '\\' {
				fmt.Fprintf(&b, `\x%02x`, c)
			} else {
				b.WriteByte(c)
			}
		}
		b.WriteString("\"\n")
	}
	be := binary.BigEndian
	add("signature", []byte(bus.Signature))
	for t := range bus.Type(bus.TypeCount + 1) {
		add("type_"+t.String(), be.AppendUint16(nil, uint16(t)))
	}
	for f := bus.FlagMaster; f <= bus.FlagExtensions; f <<= 1 {
		add("flag_"+f.String(), be.AppendUint16(nil, uint16(f|bus.FlagMyself)))
	}
	for t := range bus.ExtType(bus.ExtCount + 1) {
		for _, length := range []uint32{bus.ExtHeaderLen, bus.ExtHeaderLen + bus.IDLen, bus.ExtHeaderLen + bus.IDLen + 8} {
			add(fmt.Sprintf("ext_%s_%d", t, length), be.AppendUint32(be.AppendUint32(nil, length), uint32(t)<<16))
		}
	}
	for _, t := range []bus.Type{bus.TypePublish, bus.TypeModule, bus.TypePublishShard} {
		add("light_"+t.String(), (&bus.Packet{Type: t, Light: true}).Seal().Append(nil)[bus.PrefixLen:bus.LightHeaderLen])
	}
	for f := bus.FlagLightPublish; f <= bus.FlagPrimaryFailed; f <<= 1 {
		add("flag_"+bus.Valkey.FlagsText(f), be.AppendUint16(nil, uint16(f|bus.FlagMyself)))
	}
	for t := bus.ExtClientIPv4; t < bus.ValkeyExtCount; t++ {
		add("ext_"+bus.Valkey.ExtName(t), be.AppendUint32(be.AppendUint32(nil, 2*bus.ExtHeaderLen), uint32(t)<<16))
	}
	lengths := map[uint32]bool{bus.PrefixLen: true, 1 << 16: true, 1<<31 - 1: true, 1 << 31: true, 1<<32 - 8: true, 1<<32 - 1: true}
	for _, s := range load(bus.Redis) {
		if s.class == "valid" {
			lengths[uint32(len(s.data))] = true
		}
	}
	for _, n := range slices.Sorted(maps.Keys(lengths)) {
		add(fmt.Sprint("length_", n), be.AppendUint32(nil, n))
	}
	add("epoch_sign", be.AppendUint64(nil, 1<<63))
	add("epoch_max", be.AppendUint64(nil, 1<<64-1))
	add("id_sender", []byte(senderID))
	add("id_receiver", []byte(receiverID))
	add("id_other", []byte(otherID))
	add("ipv4", []byte("127.0.0.1\x00"))
	add("ipv6", []byte("::1\x00"))
	add("ipv6_zone", []byte("::1%"))
	return b.Bytes()
}
