package objectstore

import "testing"

// newShortStory is newLongStory with a list that is stored whole.
func newShortStory(t *testing.T) *longStory {
	s := newLongStory(t)
	s.leaves = s.leaves[:3]
	data, err := EncodeList(s.leaves)
	s.ok(err)
	s.data, s.root = data, ListRoot(s.leaves)
	return s
}

func TestReceivedListIsReadWithoutPebble(t *testing.T) {
	s := newShortStory(t)
	over := s.db.Over()
	defer over.Close()
	s.ok(over.Update(s.put))
	if over.Held() < len(s.data) {
		t.Errorf("%d bytes are held for a list of %d", over.Held(), len(s.data))
	}

	before := over.Reads()
	_, list, err := OpenList(over, s.root)
	s.ok(err)
	if reads := over.Reads() - before; reads != 0 || list.Len() != len(s.leaves) {
		t.Errorf("%d leaves took %d reads", list.Len(), reads)
	}

	s.want(s.db, nil, false)
	s.ok(over.Save())
	s.want(s.db, s.data, false)
}

func TestLaterWritesHideAReceivedList(t *testing.T) {
	s := newShortStory(t)
	over := s.db.Over()
	defer over.Close()
	withoutList := over.Mark()
	s.ok(over.Update(s.put))
	s.ok(withoutList())
	s.want(over, nil, false)

	s.ok(over.Update(s.put))
	withList := over.Mark()
	s.ok(over.Update(func(b Batch) error { return b.Erase(s.root) }))
	s.want(over, nil, false)
	s.ok(withList())
	s.want(over, s.data, false)

	s.leaves[2].Beside = nil
	erased, err := EncodeList(s.leaves)
	s.ok(err)
	s.ok(over.Update(func(b Batch) error {
		_, err := b.ReplaceBeside(KindChangeList, erased)
		return err
	}))
	s.want(over, erased, false)
	s.ok(over.Save())
	s.want(s.db, erased, false)
}

func TestListWithOneLongLeaf(t *testing.T) {
	s := newLongStory(t)
	s.leaves = []Leaf{{Data: []byte("long"), Beside: make([]byte, longList+1)}, {Data: []byte("short")}}
	data, err := EncodeList(s.leaves)
	s.ok(err)
	s.data, s.root = data, ListRoot(s.leaves)

	s.ok(s.db.Update(s.put))
	s.want(s.db, data, true)
}
