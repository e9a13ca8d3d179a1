package branch

import (
	"fmt"

	"github.com/aergo-git/aergo-git/objectstore"
)

// Read returns a stored block. It fails with objectstore.ErrNotFound if there is none.
func Read(store objectstore.Source, id objectstore.Hash) (Block, error) {
	data, err := headerBytes(store, id)
	if err != nil {
		return Block{}, err
	}
	return decodeBlock(id, data)
}

func headerBytes(store objectstore.Source, id objectstore.Hash) ([]byte, error) {
	data, err := object(store, id, objectstore.KindBlock)
	if err != nil {
		return nil, fmt.Errorf("read block: %w", err)
	}
	return data, nil
}

func decodeBlock(id objectstore.Hash, data []byte) (Block, error) {
	h, err := DecodeHeader(data)
	if err != nil {
		return Block{}, fmt.Errorf("read block %s: %w", id.Short(), err)
	}
	return Block{ID: id, Header: h}, nil
}

func object(store objectstore.Source, id objectstore.Hash, want objectstore.Kind) ([]byte, error) {
	kind, data, err := store.Get(id)
	if err != nil {
		return nil, err
	}
	if kind != want {
		return nil, fmt.Errorf("%s is a %s, not a %s", id.Short(), kind, want)
	}
	return data, nil
}

// ReadList returns the leaves of one of a header's lists.
func ReadList(store objectstore.Source, kind objectstore.Kind, l List) ([]objectstore.Leaf, error) {
	list, err := OpenList(store, kind, l)
	if err != nil {
		return nil, err
	}
	return list.All()
}

// OpenList is ReadList for a list that may be too long for the memory.
func OpenList(store objectstore.Source, kind objectstore.Kind, l List) (*objectstore.List, error) {
	if l.Count == 0 {
		return objectstore.ListOf(nil), nil
	}
	is, list, err := objectstore.OpenList(store, l.Root)
	switch {
	case err != nil:
		return nil, fmt.Errorf("read list: %w", err)
	case is != kind:
		return nil, fmt.Errorf("read list: %s is a %s, not a %s", l.Root.Short(), is, kind)
	case uint64(list.Len()) != l.Count:
		return nil, fmt.Errorf("read list %s: it has %d leaves, the block says %d", l.Root.Short(), list.Len(), l.Count)
	}
	return list, nil
}
