package files

import (
	"bytes"
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// OwnsIndexKey reports whether a key of the object store's index says where a store keeps its bytes. Such an entry is wrong in any other folder.
func OwnsIndexKey(key []byte) bool {
	const folder, volume = len(folderID{}), 4
	is := func(prefix string, rest int) bool {
		return len(key) == len(prefix)+rest && bytes.HasPrefix(key, []byte(prefix))
	}
	isOfNeedle := is(chunkKey, folder+objectstore.HashSize) || is(blobKey, objectstore.HashSize)
	return isOfNeedle || is(volumeKey, folder+volume) || is(rewritePrefix, folder+volume)
}

// EachPart calls fn for each chunk and list, on this disk or in the bucket. It skips the parts that are collected meanwhile, and counts
// those that are damaged.
func (s *Store) EachPart(fn func(kind objectstore.Kind, data []byte) error) (damaged int, err error) {
	visit := func(id objectstore.Hash) error {
		kind, data, err := s.Get(id)
		switch shown := fault.Shown(err); {
		case shown != nil && shown.ID == fault.Damaged:
			damaged++
			return nil
		case errors.Is(err, objectstore.ErrNotFound):
			return nil
		case err != nil:
			return err
		}
		return fn(kind, data)
	}

	err = s.db.ScanIndex(s.key(chunkKey), func(key, _ []byte) error {
		id, isPlace := s.isPlace(key)
		if !isPlace {
			return nil
		}
		return visit(id)
	})
	if err != nil || s.bucket == nil {
		return damaged, err
	}

	err = s.db.ScanIndex([]byte(blobKey), func(key, _ []byte) error {
		if len(key) != len(blobKey)+objectstore.HashSize {
			return nil
		}
		id := objectstore.Hash(key[len(blobKey):])
		isOnDisk, err := objectstore.Exists(s.db.Index(s.placeKey(id)))
		if isOnDisk || err != nil {
			return err
		}
		return visit(id)
	})
	return damaged, err
}
