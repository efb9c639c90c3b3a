package command

import (
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/env"
)

// watchers indexes the clients that WATCH each key.
type watchers struct {
	*env.Env
	byKey map[string]map[*client.Conn]bool
}

// touch fails the transactions that watch a key. Mirrors multi.c:touchWatchedKey; the order of the clients does not matter.
func (w *watchers) touch(key []byte) {
	for c := range w.byKey[string(key)] {
		if c.Watched[string(key)] && !w.DB.Holds(string(key)) {
			c.Watched[string(key)] = false // it had expired when WATCH saw it, so nothing changed
			continue
		}
		c.Flags |= client.DirtyCAS
	}
}

// touchAll does the same for every existing key, before a flush. Mirrors multi.c:touchAllWatchedKeysInDb.
func (w *watchers) touchAll() {
	for k, clients := range w.byKey {
		if !w.DB.Holds(k) {
			continue
		}
		for c := range clients {
			if c.Watched[k] {
				c.Watched[k] = false // it had expired when WATCH saw it, so nothing changes
			} else {
				c.Flags |= client.DirtyCAS
			}
		}
	}
}

func (w *watchers) add(c *client.Conn, key string) {
	if _, ok := c.Watched[key]; ok {
		return
	}
	if c.Watched == nil {
		c.Watched = map[string]bool{}
	}
	c.Watched[key] = w.DB.Holds(key) && w.DB.Peek([]byte(key), w.Clock.Now.Ms()) == nil
	if w.byKey[key] == nil {
		w.byKey[key] = map[*client.Conn]bool{}
	}
	w.byKey[key][c] = true
}

func (w *watchers) remove(c *client.Conn) {
	for k := range c.Watched {
		delete(w.byKey[k], c)
		if len(w.byKey[k]) == 0 {
			delete(w.byKey, k)
		}
	}
	c.Watched = nil
}

// watch mirrors multi.c:watchCommand.
func watch(e *Engine, c *client.Conn) {
	if c.Has(client.InMulti) {
		c.Err("ERR WATCH inside MULTI is not allowed")
		return
	}
	if !c.Has(client.DirtyCAS) {
		for _, k := range c.Argv[1:] {
			e.watchers.add(c, string(k))
		}
	}
	c.OK()
}
