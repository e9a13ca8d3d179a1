package prolly

import (
	"fmt"

	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Erase rewrites the leaf of a key with the hash of the value in place of the value. The
// id of the leaf does not change. Other maps that share the leaf lose the value too; a
// map with another leaf there keeps it. If the value was an object of its own, outside is
// its id: the caller also erases that object, unless another row has the same value. Call
// stored when the batch is durable.
func (m *Map) Erase(key []byte, put Put) (outside object.Hash, stored func(), err error) {
	n, at, err := m.leaf(key)
	if n == nil || err != nil {
		return outside, func() {}, err
	}
	items := n.appendItems(nil)
	it := &items[at]
	if it.tag == tagOutside {
		outside = object.Hash(it.value)
	}
	h := hashOfValue(it.tag, it.value)
	it.tag, it.value = tagErased, h[:]
	var without node
	without.encode(n.format(), 0, items)
	if err := put(n.id, object.KindLeaf, without.data); err != nil {
		return outside, nil, fmt.Errorf("erase value of key %x: %w", key, err)
	}
	return outside, func() { m.cache.Forget(n.id) }, nil
}
