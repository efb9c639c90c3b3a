package command

import "github.com/slotdiff/slotdiff/node/internal/client"

// writeOnReplica runs a client's write on a writable replica. The master knows nothing about it, so the replica itself deletes expired
// keys that are in the way, and remembers the keys that get an expiry. Mirrors expire.c:rememberSlaveKeyWithExpire.
func (e *Engine) writeOnReplica(c *client.Conn, h boundHandler) {
	before := map[string]int64{}
	for _, k := range c.Cmd.Keys(c.Argv, nil) {
		key := string(c.Argv[k.Pos])
		before[key] = e.expireLocally(key)
	}
	h(c)
	for key, expiry := range before {
		if o := e.DB.Held(key); o != nil && o.Expire() != 0 && o.Expire() != expiry {
			if e.localExpiries == nil {
				e.localExpiries = map[string]struct{}{}
			}
			e.localExpiries[key] = struct{}{}
		}
	}
}

// expireLocally deletes a key if it has expired. It returns the key's future expiry time, or 0.
func (e *Engine) expireLocally(key string) int64 {
	o := e.DB.Held(key)
	if o == nil {
		return 0
	}
	if o.Expire() == 0 || e.clock.Now.Ms() <= o.Expire() {
		return o.Expire()
	}
	e.DB.Delete([]byte(key))
	e.keyExpired([]byte(key))
	return 0
}

// expireLocalWrites checks a sample of the remembered keys and returns how many it could forget.
func (e *Engine) expireLocalWrites(sample int) (done int) {
	for key := range e.localExpiries {
		if sample--; sample < 0 || e.paused(true) {
			break
		}
		if e.expireLocally(key) == 0 {
			delete(e.localExpiries, key)
			done++
		}
	}
	return done
}
