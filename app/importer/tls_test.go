package importer

import (
	"fmt"
	"strings"
	"testing"
)

func TestListingsOfATLSCluster(t *testing.T) {
	a, b := strings.Repeat("a", idLength), strings.Repeat("b", idLength)
	nodes := func(ports string) string {
		return a + " 127.0.0.2:" + ports + " myself,master - 0 0 1 connected 0-8191\n" +
			b + " 127.0.0.3:" + ports + " master - 0 0 2 connected 8192-16383\n"
	}
	shards := func(ports string) string {
		const shard = "slots %s nodes id %s %s ip %s role master "
		words := fmt.Sprintf(shard+shard, "0 8191", a, ports, "127.0.0.2", "8192 16383", b, ports, "127.0.0.3")
		return "$ redis-cli -h 127.0.0.2 -p 7000 cluster shards\n" + strings.ReplaceAll(words, " ", "\n")
	}
	for _, listing := range []string{
		nodes("0@16379,,tls-port=7000"),
		nodes("0@17000"),
		nodes("6379@17000,,tls-port=7000"),
		nodes("7000@17000,,tls-port=6379"),
		nodes("6379@16379,,tcp-port=7000"),
		nodes("7000@17000,,tls-port=0"),
		shards("tls-port 7000"),
		shards("port 6379 tls-port 7000"),
	} {
		for _, prompt := range []string{"127.0.0.2:7000", "localhost:7000"} {
			got := imported(t, []byte(listing+prompt+"> GET foo\n(error) MOVED 12182 127.0.0.3:7000\n"))
			if strings.Count(got, "\nnode ") != 2 || !strings.Contains(got, "MOVED 12182 $b.addr") || strings.Contains(got, "contradicts") {
				t.Errorf("at %s after\n%s\n%s", prompt, listing, got)
			}
		}
	}
}
