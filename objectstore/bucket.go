package objectstore

import (
	"context"
	"errors"
)

// Bucket is a place for objects beyond this machine: an S3-compatible engine, or a folder. Package bucket has the
// drivers, and package storetest their tests. All methods are safe for concurrent use.
type Bucket interface {
	// Create stores an object if no object has its name; otherwise it fails with ErrExists. After any other
	// error the object may be there, now or later. After a success the caller may overwrite data.
	Create(ctx context.Context, name string, data []byte) error
	// Get returns an object, or ErrNotFound.
	Get(ctx context.Context, name string) ([]byte, error)
	// Part returns a part of an object, or ErrNotFound. It fails if the object is shorter.
	Part(ctx context.Context, name string, offset, length int64) ([]byte, error)
	// List returns the names that begin with prefix and come after the name after, in order.
	List(ctx context.Context, prefix, after string) ([]string, error)
	// Delete deletes objects with all their older versions. It ignores names that no object has. A Purger may keep
	// hidden versions.
	Delete(ctx context.Context, names ...string) error
}

// Purger is a Bucket in which a lock, such as S3's Object Lock, can keep the bytes of deleted objects.
type Purger interface {
	// Purge removes what is left of the deleted objects directly in a folder, such as "log/". It returns the names of those that are
	// still locked.
	Purge(ctx context.Context, folder string) (locked []string, err error)
}

// ErrExists is returned by Bucket.Create if an object has the name already.
var ErrExists = errors.New("an object with this name exists already")

// AlteredError is returned by a Bucket that authenticates its objects, for one that is not as it was written.
type AlteredError struct{ Name string }

func (e *AlteredError) Error() string { return "its contents fail authentication" }

// IsAltered reports whether err has an AlteredError.
func IsAltered(err error) bool {
	_, altered := errors.AsType[*AlteredError](err)
	return altered
}
