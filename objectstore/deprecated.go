package objectstore

// Far is the status of a store with respect to its bucket.
//
// Deprecated: Use [BucketStatus].
type Far = BucketStatus

// Far returns the status of the store's bucket.
//
// Deprecated: Use [DB.BucketStatus].
func (db *DB) Far() (*BucketStatus, error) { return db.BucketStatus() }
