package prolly

import (
	"encoding/binary"

	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Sweep finds the nodes and large values that only dropped maps have. It calls fn once for each
// stored object that a map in drop has and no map in keep, parents first. It skips missing nodes
// and everything below them.
//
// Most nodes are leaves. Sweep reads only those for which large is true, because they name large values. For the
// others, fn gets no data, and is called even if they are missing.
func Sweep(from Getter, keep, drop []object.Hash, large func(leaf object.Hash) bool, fn func(id object.Hash, data []byte) error) error {
	seen := map[uint64]bool{} // first bytes of the ids; if two ids begin alike, an unneeded object may stay
	var walk func(id object.Hash, kind object.Kind, fn func(object.Hash, []byte) error) error
	walk = func(id object.Hash, kind object.Kind, fn func(object.Hash, []byte) error) error {
		short := binary.BigEndian.Uint64(id[:])
		if seen[short] {
			return nil
		}
		seen[short] = true
		if kind == object.KindLeaf && !large(id) {
			return fn(id, nil)
		}
		kind, data, err := from.Get(id)
		if Lacks(err) {
			return nil
		}
		if err == nil {
			err = fn(id, data)
		}
		if err != nil || kind == object.KindValue {
			return err
		}
		return Links(kind, data, func(child object.Hash, kind object.Kind) error { return walk(child, kind, fn) })
	}
	for _, root := range keep {
		if err := walk(root, object.KindInner, func(object.Hash, []byte) error { return nil }); err != nil {
			return err
		}
	}
	for _, root := range drop {
		if err := walk(root, object.KindInner, fn); err != nil {
			return err
		}
	}
	return nil
}
