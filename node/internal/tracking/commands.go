package tracking

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
)

// Commands returns the handlers of this package, by full command name.
func Commands() map[string]func(*Table, *client.Conn) {
	return map[string]func(*Table, *client.Conn){
		"client|tracking":     clientTracking,
		"client|trackinginfo": clientTrackingInfo,
		"client|getredir":     func(_ *Table, c *client.Conn) { c.Int(c.RedirectID()) },
		"client|caching":      clientCaching,
	}
}

// clientTracking mirrors the TRACKING part of networking.c:clientCommand.
func clientTracking(t *Table, c *client.Conn) {
	want := &client.Tracking{}
	var prefixes []string
	for i := 3; i < len(c.Argv); i++ {
		more := i+1 < len(c.Argv)
		switch opt := table.Option(c.Argv[i]); {
		case opt == "redirect" && more:
			i++
			if want.Redirect != 0 {
				c.Err("ERR A client can only redirect to a single other client")
				return
			}
			id, ok := c.IntArg(c.Argv[i])
			if !ok {
				return
			}
			if t.Clients.ByID(id) == nil {
				c.Err("ERR The client ID you want redirect to does not exist")
				return
			}
			want.Redirect = uint64(id)
		case opt == "bcast":
			want.Broadcast = true
		case opt == "optin":
			want.OptIn = true
		case opt == "optout":
			want.OptOut = true
		case opt == "noloop":
			want.NoLoop = true
		case opt == "prefix" && more:
			i++
			prefixes = append(prefixes, string(c.Argv[i]))
		default:
			c.SyntaxError()
			return
		}
	}
	switch table.Option(c.Argv[2]) {
	case "on":
		if wrong := refusesTracking(c, want, prefixes); wrong != "" {
			c.Err("ERR " + wrong)
			return
		}
		t.enable(c, want, prefixes)
	case "off":
		t.Disable(c)
	default:
		c.SyntaxError()
		return
	}
	c.OK()
}

// refusesTracking returns the error text if the options conflict with each other or with the current ones, or "".
func refusesTracking(c *client.Conn, want *client.Tracking, prefixes []string) string {
	const again = " mode%s before disabling tracking for this client, and then re-enabling it with a different mode."
	old := c.Tracking
	switch {
	case len(prefixes) > 0 && !want.Broadcast:
		return "PREFIX option requires BCAST mode to be enabled"
	case old != nil && old.Broadcast != want.Broadcast:
		return "You can't switch BCAST" + fmt.Sprintf(again, " on/off")
	case want.Broadcast && (want.OptIn || want.OptOut):
		return "OPTIN and OPTOUT are not compatible with BCAST"
	case want.OptIn && want.OptOut:
		return "You can't specify both OPTIN mode and OPTOUT mode"
	case old != nil && (want.OptIn && old.OptOut || want.OptOut && old.OptIn):
		return "You can't switch OPTIN/OPTOUT" + fmt.Sprintf(again, "")
	}
	return collides(c, prefixes)
}

// collides returns the error text if two prefixes overlap, or "". Mirrors tracking.c:checkPrefixCollisionsOrReply.
func collides(c *client.Conn, prefixes []string) string {
	overlap := func(a, b string) bool { return strings.HasPrefix(a, b) || strings.HasPrefix(b, a) }
	const end = "'. Prefixes for a single client must not overlap."
	for i, p := range prefixes {
		if c.Tracking != nil {
			for _, old := range slices.Sorted(maps.Keys(c.Tracking.Prefixes)) {
				if overlap(old, p) {
					return "Prefix '" + p + "' overlaps with an existing prefix '" + old + end
				}
			}
		}
		for _, q := range prefixes[i+1:] {
			if overlap(p, q) {
				return "Prefix '" + p + "' overlaps with another provided prefix '" + q + end
			}
		}
	}
	return ""
}

func clientTrackingInfo(_ *Table, c *client.Conn) {
	t := c.Tracking
	flags := []string{"on"}
	if t == nil {
		t = &client.Tracking{}
		flags[0] = "off"
	}
	for _, f := range []struct {
		on   bool
		name string
	}{
		{t.Broadcast, "bcast"},
		{t.OptIn, "optin"},
		{t.OptIn && t.Caching, "caching-yes"},
		{t.OptOut, "optout"},
		{t.OptOut && t.Caching, "caching-no"},
		{t.NoLoop, "noloop"},
		{t.RedirectBroken, "broken_redirect"},
	} {
		if f.on {
			flags = append(flags, f.name)
		}
	}
	c.Map(3)
	c.Text("flags")
	c.TextSet(flags)
	c.IntField("redirect", c.RedirectID())
	c.Text("prefixes")
	c.Texts(slices.Sorted(maps.Keys(t.Prefixes)))
}

// clientCaching mirrors the CACHING part of networking.c:clientCommand.
func clientCaching(_ *Table, c *client.Conn) {
	yes := table.IsOption(c.Argv[2], "yes")
	switch {
	case c.Tracking == nil:
		c.Err("ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled")
	case !yes && !table.IsOption(c.Argv[2], "no"):
		c.SyntaxError()
	case yes && !c.Tracking.OptIn:
		c.Err("ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.")
	case !yes && !c.Tracking.OptOut:
		c.Err("ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.")
	default:
		c.Tracking.Caching = true
		c.OK()
	}
}
