package prolly

import "bytes"

// Cursor moves over the entries of a map in key order. Only one goroutine may use it.
//
//	c := m.Cursor()
//	for ok, err := c.Seek(from, to); ok; ok, err = c.Next() { … c.Key() … }
type Cursor struct {
	m   *Map
	p   path   // path to the current entry, or nil
	to  []byte // Seek and Next end below this key; nil: no bound
	key []byte
}

// Cursor returns a cursor without a current entry. Call Seek or Last first.
func (m *Map) Cursor() *Cursor { return &Cursor{m: m} }

// Seek moves to the first entry whose key is at least key, or to the first of all if key is nil. Seek and Next end before the
// first entry whose key is at least to, and read no node that has only such entries, because a partial replica may lack such nodes.
// A nil to means no bound.
//
// ok is false if there is no such entry, or on an error; then call Seek or Last again. The
// same holds for the other methods.
func (c *Cursor) Seek(key, to []byte) (ok bool, err error) {
	c.p, c.to = nil, to
	top, err := c.m.root()
	if top == nil || err != nil {
		return false, err
	}
	p, err := c.m.seekNode(top, 0, key)
	if err != nil {
		return false, err
	}
	leaf := &p[len(p)-1]
	leaf.i, _ = leaf.n.seek(key)
	c.p = p
	if leaf.i == leaf.n.count {
		leaf.i--
		return c.Next()
	}
	return c.inside(), nil
}

// inside reports whether the current entry is before the end, and forgets it otherwise.
func (c *Cursor) inside() bool {
	if leaf := c.p[len(c.p)-1]; c.to != nil && leaf.n.compareKey(leaf.i, c.to) >= 0 {
		c.p = nil
	}
	return c.p != nil
}

// Last moves to the last entry of the map.
func (c *Cursor) Last() (ok bool, err error) {
	c.p, c.to = nil, nil
	n, err := c.m.root()
	if n == nil || err != nil {
		return false, err
	}
	p := path{{n: n, i: n.count - 1}}
	for n.level > 0 {
		if n, err = c.m.kid(n, n.count-1); err != nil {
			return false, err
		}
		p = append(p, step{n: n, i: n.count - 1})
	}
	c.p = p
	return true, nil
}

// Next moves to the next entry.
func (c *Cursor) Next() (ok bool, err error) {
	if c.p == nil {
		return false, nil
	}
	leaf := &c.p[len(c.p)-1]
	if leaf.i++; leaf.i < leaf.n.count {
		return c.inside(), nil
	}
	if c.to != nil {
		if key, ok := c.p.nextKey(c.key[:0]); ok && bytes.Compare(key, c.to) >= 0 {
			c.p = nil
			return false, nil
		}
	}
	n, err := c.p.next(c.m)
	if n == nil || err != nil {
		c.p = nil
		return false, err
	}
	return true, nil
}

// Prev moves to the previous entry.
func (c *Cursor) Prev() (ok bool, err error) {
	if c.p == nil {
		return false, nil
	}
	leaf := &c.p[len(c.p)-1]
	if leaf.i--; leaf.i >= 0 {
		return true, nil
	}
	n, err := c.p.prev(c.m)
	if n == nil || err != nil {
		c.p = nil
		return false, err
	}
	leaf.i = n.count - 1
	return true, nil
}

// Key returns the current key, which is valid until the cursor moves.
func (c *Cursor) Key() []byte {
	leaf := c.p[len(c.p)-1]
	c.key = leaf.n.appendKey(c.key[:0], leaf.i)
	return c.key
}

// Value returns the current value. It remains valid when the cursor moves. The caller
// must not modify it.
func (c *Cursor) Value() ([]byte, error) {
	leaf := c.p[len(c.p)-1]
	return c.m.leafValue(leaf.n, leaf.i)
}

// Scan calls fn for the entries from key from up to, but not including, key to, in order.
// A nil from or to means no bound. The key is valid only during the call. fn must not
// modify the slices. An error of fn ends the scan and is returned.
func (m *Map) Scan(from, to []byte, fn func(key, value []byte) error) error {
	c := m.Cursor()
	ok, err := c.Seek(from, to)
	for ; ok; ok, err = c.Next() {
		value, err := c.Value()
		if err != nil {
			return err
		}
		if err := fn(c.Key(), value); err != nil {
			return err
		}
	}
	return err
}
