package objectstore_test

import (
	"errors"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/storetest"
)

// TestFollowersReadOn keeps two stores open while their machines take turns. Each gets what the other one wrote.
func TestFollowersReadOn(t *testing.T) {
	b, st := &storetest.Memory{}, story{1}
	one, err := attach(vfs.NewMem(), machine("one", b))
	must(t, err)
	bill := &storetest.Bill{Bucket: b}
	two, err := openFar(vfs.NewMem(), machine("two", bill))
	must(t, err)
	for i := range 5 {
		must(t, st.commit(one, i))
	}
	must(t, two.Follow(t.Context()))
	must(t, st.check(two, 5, 5))

	// When nothing happens, a follower asks for one object, and the machine that has just written for none.
	must(t, two.Follow(t.Context()))
	before := bill.Requests()
	for range 10 {
		must(t, two.Follow(t.Context()))
	}
	if n := bill.Requests() - before; n != 10 {
		t.Errorf("10 looks at a quiet bucket cost %d requests", n)
	}

	must(t, two.Take([]byte("by alice")))
	must(t, st.commit(two, 5))
	must(t, errors.Join(one.Follow(t.Context()), one.Follow(t.Context()))) // the first one sees that it has written itself
	must(t, st.check(one, 6, 6))
	if !fault.Is(one.Writable(), "AG0910") {
		t.Errorf("the first machine does not know that it was replaced: %v", one.Writable())
	}

	// What one lacks is replaced by a base.
	must(t, errors.Join(st.commit(two, 6), st.commit(two, 7), two.Rebase(t.Context())))
	for began := time.Now(); ; time.Sleep(10 * time.Millisecond) {
		if err = one.Follow(t.Context()); err != nil || time.Since(began) > time.Minute {
			break
		}
	}
	if !errors.Is(err, objectstore.ErrReplaced) {
		t.Errorf("the entries are gone, and the follower says: %v", err)
	}
	must(t, errors.Join(one.Close(), two.Close()))
}
