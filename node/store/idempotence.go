package store

// Name records that the stream at key tracks idempotent IDs (XADD IDMP), so that ExpireNames visits it.
func (db *DB) Name(key string) { db.idempotent[key] = struct{}{} }

// ExpireNames drops the idempotent IDs that are too old. Mirrors t_stream.c:handleExpiredIdmpEntries.
func (db *DB) ExpireNames(now int64) {
	for key := range db.idempotent {
		o := db.Held(key)
		if o == nil || o.Kind != Stream || o.Stream().Producers == nil {
			delete(db.idempotent, key)
		} else if o.Stream().Stale(now) {
			db.Change([]byte(key))
			db.Held(key).Stream().Expire(now)
		}
	}
}
