package files

import (
	"context"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore"
)

// onlyInBucket returns the places of the needles that the bucket has and this disk lacks.
func (s *Store) onlyInBucket() (map[objectstore.Hash]place, error) {
	places := map[objectstore.Hash]place{}
	err := s.db.ScanIndex([]byte(blobKey), func(key, value []byte) error {
		if len(key) != len(blobKey)+objectstore.HashSize {
			return nil
		}
		id := objectstore.Hash(key[len(blobKey):])
		isOnDisk, err := objectstore.Exists(s.db.Index(s.placeKey(id)))
		if err != nil || isOnDisk {
			return err
		}
		places[id], err = decodeFar(value)
		return err
	})
	return places, err
}

// CanRecall reports whether the bucket still has all that this disk lacks. It reads no contents.
func (s *Store) CanRecall(ctx context.Context) (bool, error) {
	places, err := s.onlyInBucket()
	if err != nil || len(places) == 0 {
		return err == nil, err
	}
	if s.bucket == nil {
		return false, nil
	}
	names, err := s.bucket.List(ctx, "blob/", "")
	if err != nil {
		return false, bucketFailure(err)
	}

	isThere := slicesx.Set(names)
	for _, p := range places {
		if !isThere[p.blob.String()] {
			return false, nil
		}
	}
	return true, nil
}

// Recall copies to this disk what only the former bucket of the store has. It calls open only if there is anything.
func (s *Store) Recall(open func() (objectstore.Bucket, error)) error {
	places, err := s.onlyInBucket()
	if err != nil || len(places) == 0 {
		return err
	}
	bucket, err := open()
	if err != nil {
		return err
	}

	former, w := &Store{bucket: objectstore.WithRetry(bucket)}, s.NewWriter()
	for id, p := range places {
		needle, err := former.needleFar(p)
		if err != nil {
			return err
		}
		kind, data, err := decodeNeedle(id, needle)
		if err != nil {
			return fmt.Errorf("part %s of a file is damaged in the store: %w", id.Short(), err)
		}
		if err := w.Put(id, kind, data); err != nil {
			return err
		}
	}
	return w.Flush()
}
