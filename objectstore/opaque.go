package objectstore

import "github.com/cockroachdb/pebble/v2"

// opaque holds a value of Pebble without naming its type. The compiler instantiates every generic type that it can reach through the
// fields and methods of an imported type. If DB led to Pebble's types, each package that mentions a DB, here and in programs that embed
// a ledger, would compile 900 of Pebble's functions again. For the same reason, the accessors are no methods.
type opaque any

func pebbleDB(db *DB) *pebble.DB         { return db.p.(*pebble.DB) }
func pebbleReader(db *DB) pebble.Reader  { return db.read.(pebble.Reader) }
func pebbleBatch(b *batch) *pebble.Batch { return b.p.(*pebble.Batch) }
func heldBatch(o *over) *pebble.Batch    { return o.batch.(*pebble.Batch) }
