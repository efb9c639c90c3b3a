package command

import (
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// debugProtocol answers DEBUG PROTOCOL: a sample of each reply type. Mirrors the PROTOCOL part of debug.c:debugCommand.
func debugProtocol(c *client.Conn) {
	switch table.Option(c.Argv[2]) {
	case "string":
		c.Text("Hello World")
	case "integer":
		c.Int(12345)
	case "double":
		c.Double(3.141)
	case "null":
		c.Null()
	case "array":
		c.Array(3)
		for i := range 3 {
			c.Int(int64(i))
		}
	case "set":
		c.Set(3)
		for i := range 3 {
			c.Int(int64(i))
		}
	case "map":
		c.Map(3)
		for i := range 3 {
			c.Int(int64(i))
			debugBool(c, i == 1)
		}
	case "attrib":
		if c.Proto == 3 {
			c.Out = resp.AppendAttribute(c.Out, 1)
			c.Text("key-popularity")
			c.Array(2)
			c.Text("key:123")
			c.Int(90)
		}
		c.Text("Some real reply following the attribute")
	case "push":
		if c.Proto < 3 {
			c.Err("ERR RESP2 is not supported by this command")
			return
		}
		c.Push(2)
		c.Text("server-cpu-usage")
		c.Int(42)
	case "true":
		debugBool(c, true)
	case "false":
		debugBool(c, false)
	case "verbatim":
		c.Verbatim([]byte("This is a verbatim\nstring"))
	case "bignum":
		const digits = "1234567999999999999999999999999999999"
		if c.Proto == 3 {
			c.Out = resp.AppendBigNumber(c.Out, digits)
		} else {
			c.Text(digits)
		}
	default:
		c.Err("ERR Wrong protocol type name. Please use one of the following: string|integer|double|bignum|null|array|set|map|attrib|push|verbatim|true|false")
	}
}

func debugBool(c *client.Conn, v bool) {
	if c.Proto == 3 {
		c.Out = resp.AppendBool(c.Out, v)
	} else {
		c.Int(int64(cstr.BoolInt(v)))
	}
}
