package objectstore

import "github.com/cockroachdb/pebble/v2"

// pebbleValue holds a value of Pebble without naming its type. If DB led to Pebble's types, each package that mentions a DB would compile
// 900 of Pebble's generic functions again, as package opaque explains. For the same reason, the accessors are no methods.
type pebbleValue any

func pebbleDB(db *DB) *pebble.DB         { return db.p.(*pebble.DB) }
func pebbleReader(db *DB) pebble.Reader  { return db.read.(pebble.Reader) }
func pebbleBatch(b *batch) *pebble.Batch { return b.p.(*pebble.Batch) }
func heldBatch(o *over) *pebble.Batch    { return o.batch.(*pebble.Batch) }
