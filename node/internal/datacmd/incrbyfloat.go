package datacmd

import (
	"math/big"
	"strings"

	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/event"
	"github.com/slotdiff/slotdiff/node/store"
)

// incrByFloat mirrors t_string.c:incrbyfloatCommand.
func incrByFloat(ks *Keyspace, c *client.Conn) {
	o, ok := ks.lookupWrite(c, c.Argv[1], store.String)
	if !ok {
		return
	}
	val := new(big.Float).SetPrec(64)
	if o != nil {
		if val, ok = cstr.ParseLongDouble(o.Str); !ok {
			c.Err(notFloat)
			return
		}
	}
	by, ok := cstr.ParseLongDouble(c.Argv[2])
	if !ok {
		c.Err(notFloat)
		return
	}
	if val.IsInf() || by.IsInf() {
		c.Err("ERR increment would produce NaN or Infinity")
		return
	}
	out := formatSum(val, by)
	ks.replaceString(c.Argv[1], o, []byte(out), store.NotInt)
	ks.propagation.Replace("SET", c.Argv[1], []byte(out), []byte("KEEPTTL")) // replicas may round differently
	ks.Notify(event.String, "incrbyfloat", c.Argv[1])
	c.Text(out)
}

// formatSum adds like Redis, which computes in x87's 64 bits of precision and prints 17 decimals without trailing zeros.
func formatSum(val, by *big.Float) string {
	out := strings.TrimSuffix(strings.TrimRight(val.Add(val, by).Text('f', 17), "0"), ".")
	if out == "-0" {
		return "0"
	}
	return out
}
