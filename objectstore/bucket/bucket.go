// Package bucket has the places where a ledger can be kept beyond this machine: a bucket of an S3-compatible engine, or
// a folder, for example one on a file server.
//
// Use it in a program that makes backups or archives. The ledger itself is opened with package aergo, at
// github.com/aergo-git/aergo-git, where most programs start.
//
//	b, err := bucket.Open("s3://backup/books")
//	err = bucket.Check(ctx, b) // does the engine keep its word?
//
// An engine must create an object only if there is none with its name, also if many ask at the same time
// (If-None-Match: *). It must read ranges, and list names in order from any name on. Reads and lists must show each
// creation and deletion at once.
package bucket

import (
	"path/filepath"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Open returns the bucket with an address: s3://BUCKET/PREFIX, or the absolute path of a folder. An S3 bucket repeats failed
// requests, as objectstore.WithRetry describes.
func Open(address string) (objectstore.Bucket, error) {
	if strings.HasPrefix(address, "s3://") {
		return openS3(address)
	}
	if !filepath.IsAbs(address) || strings.Contains(address, "://") {
		return nil, fault.New(fault.InvalidFlagValue, "aergo store check s3://BUCKET/PREFIX", "%q is neither an address like s3://bucket/books nor a folder", address)
	}
	return Folder(address), nil
}
