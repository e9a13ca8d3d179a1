package prolly

import (
	"bytes"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// front is the position on one side of a comparison: the path to an entry on any level,
// so that equal subtrees can be skipped.
type front struct {
	m   *Map
	p   path // empty after the last entry
	to  []byte
	key []byte // key of the entry
}

func newFront(m *Map, from, to []byte) (*front, error) {
	f := &front{m: m, to: to}
	top, err := m.root()
	if top == nil || err != nil {
		return f, err
	}
	if from == nil {
		f.p = path{{n: top}}
		f.arrive()
		return f, nil
	}
	if f.p, err = m.seekNode(top, 0, from); err != nil {
		return nil, err
	}
	leaf := &f.p[len(f.p)-1]
	leaf.i, _ = leaf.n.seek(from)
	f.rise()
	return f, nil
}

func (f *front) end() bool  { return len(f.p) == 0 }
func (f *front) at() step   { return f.p[len(f.p)-1] }
func (f *front) level() int { return f.at().n.level }

// arrive reads the key of the new position, and ends the front at key to.
func (f *front) arrive() {
	s := f.at()
	f.key = s.n.appendKey(f.key[:0], s.i)
	if f.to != nil && bytes.Compare(f.key, f.to) >= 0 {
		f.p = f.p[:0]
	}
}

// advance skips the entry and its subtree. It moves to the next entry, on the highest
// possible level.
func (f *front) advance() {
	f.p[len(f.p)-1].i++
	f.rise()
}

func (f *front) rise() {
	for f.at().i == f.at().n.count {
		f.p = f.p[:len(f.p)-1]
		if f.end() {
			return
		}
		f.p[len(f.p)-1].i++
	}
	f.arrive()
}

// descend moves to the first entry of the child, which has the same key.
func (f *front) descend() error {
	s := f.at()
	kid, err := f.m.kid(s.n, s.i)
	if err != nil {
		return err
	}
	f.p = append(f.p, step{n: kid})
	f.arrive()
	return nil
}

func (f *front) value() ([]byte, error) {
	s := f.at()
	if tag, v := s.n.value(s.i); tag == tagErased {
		return wire.Erased(object.Hash(v)), nil
	}
	return f.m.leafValue(s.n, s.i)
}

// sameEntry compares two entries with the same level and key, without reading their
// children.
func sameEntry(a, b step) bool {
	aTag, aValue := a.n.value(a.i)
	bTag, bValue := b.n.value(b.i)
	if a.n.level > 0 {
		return bytes.Equal(aValue[:object.HashSize], bValue[:object.HashSize])
	}
	if aTag == bTag {
		return bytes.Equal(aValue, bValue)
	}
	return hashOfValue(aTag, aValue) == hashOfValue(bTag, bValue) // one may be erased or outside its leaf
}

// hashOfValue returns the hash of a leaf's value, even if the value is outside or erased.
func hashOfValue(tag byte, value []byte) object.Hash {
	if tag == tagInline {
		return HashValue(value)
	}
	return object.Hash(value)
}

// change is a key with different values; a nil value means that the key is absent.
type change struct {
	key, old, new []byte
}

// differ finds the changes from a to b in key order.
type differ struct {
	a, b *front
}

func newDiffer(a, b *Map, from, to []byte) (*differ, error) {
	if a.id == b.id {
		return &differ{&front{}, &front{}}, nil
	}
	fa, err := newFront(a, from, to)
	if err != nil {
		return nil, err
	}
	fb, err := newFront(b, from, to)
	if err != nil {
		return nil, err
	}
	return &differ{fa, fb}, nil
}

// next returns the next change, or nil after the last.
func (d *differ) next() (*change, error) {
	for !d.a.end() || !d.b.end() {
		order := 0
		switch {
		case d.a.end():
			order = 1
		case d.b.end():
			order = -1
		default:
			order = bytes.Compare(d.a.key, d.b.key)
		}
		var err error
		switch {
		case order < 0:
			if d.a.level() == 0 {
				return d.takeOld()
			}
			err = d.a.descend()
		case order > 0:
			if d.b.level() == 0 {
				return d.takeNew()
			}
			err = d.b.descend()
		case d.a.level() > d.b.level():
			err = d.a.descend()
		case d.a.level() < d.b.level():
			err = d.b.descend()
		case sameEntry(d.a.at(), d.b.at()):
			d.a.advance()
			d.b.advance()
		case d.a.level() == 0:
			return d.takeBoth()
		default:
			if err = d.a.descend(); err == nil {
				err = d.b.descend()
			}
		}
		if err != nil {
			return nil, err
		}
	}
	return nil, nil
}

func (d *differ) takeOld() (*change, error) {
	old, err := d.a.value()
	if err != nil {
		return nil, err
	}
	c := &change{key: bytes.Clone(d.a.key), old: old}
	d.a.advance()
	return c, nil
}

func (d *differ) takeNew() (*change, error) {
	value, err := d.b.value()
	if err != nil {
		return nil, err
	}
	c := &change{key: bytes.Clone(d.b.key), new: value}
	d.b.advance()
	return c, nil
}

func (d *differ) takeBoth() (*change, error) {
	old, err := d.a.value()
	if err != nil {
		return nil, err
	}
	c, err := d.takeNew()
	if err != nil {
		return nil, err
	}
	c.old = old
	d.a.advance()
	return c, nil
}

// Diff calls fn for every key from key from up to, but not including, key to whose value
// differs between a and b, in key order. A nil from or to means no bound. A nil value
// means that the key is absent; wire.Erased stands for an erased value. The cost depends
// on the number of changes, not on the size of the maps. fn must not modify the values.
func Diff(a, b *Map, from, to []byte, fn func(key, old, new []byte) error) error {
	d, err := newDiffer(a, b, from, to)
	if err != nil {
		return err
	}
	for {
		c, err := d.next()
		if c == nil || err != nil {
			return err
		}
		if err := fn(c.key, c.old, c.new); err != nil {
			return err
		}
	}
}

// Walk3 calls fn for every key whose value in ours or theirs differs from base, in key
// order, with all three values as in Diff.
func Walk3(base, ours, theirs *Map, fn func(key, base, ours, theirs []byte) error) error {
	left, err := newDiffer(base, ours, nil, nil)
	if err != nil {
		return err
	}
	right, err := newDiffer(base, theirs, nil, nil)
	if err != nil {
		return err
	}
	l, err := left.next()
	if err != nil {
		return err
	}
	r, err := right.next()
	if err != nil {
		return err
	}
	for l != nil || r != nil {
		order := 0
		switch {
		case l == nil:
			order = 1
		case r == nil:
			order = -1
		default:
			order = bytes.Compare(l.key, r.key)
		}
		switch {
		case order < 0:
			err = fn(l.key, l.old, l.new, l.old)
		case order > 0:
			err = fn(r.key, r.old, r.old, r.new)
		default:
			err = fn(l.key, l.old, l.new, r.new)
		}
		if err != nil {
			return err
		}
		if order <= 0 {
			if l, err = left.next(); err != nil {
				return err
			}
		}
		if order >= 0 {
			if r, err = right.next(); err != nil {
				return err
			}
		}
	}
	return nil
}

// Same reports whether two maps have the same entries from one key up to another.
func Same(a, b *Map, from, to []byte) (bool, error) {
	err := Diff(a, b, from, to, func(_, _, _ []byte) error { return fault.ErrEnough })
	return err == nil, fault.Enough(err)
}
