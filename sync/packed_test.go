package sync

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
)

func TestPackedListOnTheWire(t *testing.T) {
	noise := make([]byte, 3*MaxFrame)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise) // it never fails
	list := objectstore.ListOf([]objectstore.Leaf{{Data: []byte("head"), Beside: append(noise, make([]byte, 1<<20)...)}})
	var message bytes.Buffer
	if err := writePackedList(&message, objectstore.KindTransactionList, list); err != nil {
		t.Fatal(err)
	}
	expecting := func(root objectstore.Hash) *Reader {
		r := NewReader(bytes.NewReader(message.Bytes()))
		r.takesPacked = true
		r.lists = []wanted{{objectstore.KindTransactionList, branch.List{Root: root, Count: 1}}}
		return r
	}
	ignore := func(objectstore.Kind, *objectstore.List) error { return nil }

	if err := expecting(list.Root()).OpenLists(ignore); err != nil {
		t.Error(err)
	}
	if size, err := expecting(list.Root()).SkipLists(); err != nil || size != list.Size() {
		t.Errorf("a skipped list counts as %d bytes, want %d: %v", size, list.Size(), err)
	}
	if expecting(objectstore.Hash{1}).OpenLists(ignore) == nil {
		t.Error("a list with another root is accepted")
	}

	unasked := expecting(list.Root())
	unasked.takesPacked = false
	if err := unasked.OpenLists(ignore); !errors.As(err, new(*Lie)) {
		t.Errorf("a packed list for which nobody has asked gives %v", err)
	}

	limited := expecting(list.Root())
	left, overQuota := 2*message.Len(), errors.New("over the quota")
	limited.Limit(func(n int) error {
		if left -= n; left < 0 {
			return overQuota
		}
		return nil
	})
	if err := limited.OpenLists(ignore); !errors.Is(err, overQuota) {
		t.Errorf("a list that unpacks beyond the limit gives %v", err)
	}
}
