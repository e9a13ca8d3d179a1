package objectstore_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/storetest"
)

// TestBucketLosesEntries deletes the end of the log. The machine that wrote it keeps on its disk what it has
// acknowledged, and does not write on as if nothing had happened.
func TestBucketLosesEntries(t *testing.T) {
	b, disk, st := &storetest.Memory{}, vfs.NewMem(), story{1}
	one, err := attach(disk, machine("one", b))
	must(t, err)
	for i := range 5 {
		must(t, st.commit(one, i))
	}
	must(t, one.Close())
	entries, err := b.List(t.Context(), "log/", "")
	must(t, err)
	must(t, b.Delete(t.Context(), entries[len(entries)-1]))
	one, err = openFar(disk, machine("one", b))
	must(t, err)
	must(t, st.check(one, 5, 5))
	if err := st.commit(one, 5); !fault.Is(err, "AG0912") {
		t.Errorf("a write after the loss: %v", err)
	}
	must(t, one.Close())
}

// hasty is a bucket whose lists lack the last entry but one, as a folder's can while a machine writes.
type hasty struct{ objectstore.Bucket }

func (h hasty) List(ctx context.Context, prefix, after string) ([]string, error) {
	names, err := h.Bucket.List(ctx, prefix, after)
	if prefix == "log/" && len(names) > 2 {
		names = slices.Delete(names, len(names)-2, len(names)-1)
	}
	return names, err
}

func TestListLacksAnEntry(t *testing.T) {
	b, st := &storetest.Memory{}, story{1}
	one, err := attach(vfs.NewMem(), machine("one", b))
	must(t, err)
	for i := range 5 {
		must(t, st.commit(one, i))
	}
	two, err := openFar(vfs.NewMem(), machine("two", hasty{b}))
	must(t, err)
	must(t, errors.Join(st.check(two, 5, 5), one.Close(), two.Close()))
}

// TestBehindComesBack replaces a machine that sends its writes later. When it comes back, the entries that it lacks are
// gone. It follows; but if it has writes that nobody else has, it keeps them.
func TestBehindComesBack(t *testing.T) {
	tier.Slow(t)
	for _, waits := range []bool{false, true} {
		b, disk, st := &storetest.Memory{}, vfs.NewMem(), story{1}
		far := machine("one", b)
		far.Behind = true
		one, err := attach(disk, far)
		must(t, err)
		must(t, errors.Join(st.commit(one, 0), one.Close()))
		if waits {
			cut := *far
			cut.Bucket = silent{b}
			one, err = openFar(disk, &cut)
			must(t, err)
			must(t, errors.Join(st.commit(one, 1), one.Close()))
		}
		two, err := openFar(vfs.NewMem(), machine("two", b))
		must(t, err)
		must(t, errors.Join(two.Take([]byte("by alice")), st.commit(two, 1), two.Rebase(t.Context())))
		one, err = openFar(disk, far)
		must(t, err)
		must(t, st.check(one, 2, 2))
		state, err := one.BucketStatus()
		must(t, err)
		if code := map[bool]string{false: "AG0910", true: "AG0915"}[waits]; !fault.Is(state.Refused, code) {
			t.Errorf("want %s, got %v", code, state.Refused)
		}
		must(t, errors.Join(one.Close(), two.Close()))
	}
}

// silent is a bucket that cannot be reached.
type silent struct{ objectstore.Bucket }

var errSilent = errors.New("no answer")

func (silent) Create(context.Context, string, []byte) error           { return errSilent }
func (silent) Get(context.Context, string) ([]byte, error)            { return nil, errSilent }
func (silent) List(context.Context, string, string) ([]string, error) { return nil, errSilent }

// TestReplacedWhileItTidies lets another machine take the turn while the first one is about to delete old objects. What
// the other one has written stays: above all the entry that stops the first one.
func TestReplacedWhileItTidies(t *testing.T) {
	b := &storetest.Memory{}
	asleep := &sleepy{Bucket: b}
	one, err := attach(vfs.NewMem(), machine("one", asleep))
	must(t, err)
	two, err := openFar(vfs.NewMem(), machine("two", b))
	must(t, err)
	st := story{1}
	asleep.meanwhile = func() {
		must(t, two.Take([]byte("by alice")))
		for i := range 3 {
			must(t, st.commit(two, i))
		}
		must(t, two.Rebase(t.Context()))
	}
	_ = one.Rebase(t.Context()) // it may say that it was replaced
	if asleep.meanwhile != nil {
		t.Fatal("the first machine made no base")
	}
	names, err := b.List(t.Context(), "log/", "")
	must(t, err)
	if !slices.Contains(names, "log/0000000000000003") {
		t.Errorf("the entry that began the turn is gone: %s", strings.Join(names, " "))
	}
	if err := write(t, one, func(b objectstore.Batch) error { return b.SetRef("x", nil, []byte("1")) }); !fault.Is(err, "AG0910") {
		t.Errorf("the first machine writes a line of its own: %v", err)
	}
	must(t, errors.Join(one.Close(), two.Close()))
}

// sleepy is the bucket of a machine that falls asleep when it has stored a base.
type sleepy struct {
	objectstore.Bucket
	meanwhile func()
}

func (s *sleepy) Create(ctx context.Context, name string, data []byte) error {
	err := s.Bucket.Create(ctx, name, data)
	if do := s.meanwhile; do != nil && strings.HasPrefix(name, "base/") {
		s.meanwhile = nil
		do()
	}
	return err
}

// TestAttachBreaksOff loses the network while the first base is stored. The same place can be tried again. If the machine
// has died instead, its next write brings the base.
func TestAttachBreaksOff(t *testing.T) {
	for _, died := range []bool{false, true} {
		b, disk := &storetest.Memory{}, vfs.NewMem()
		far := machine("one", noBase{b})
		far.Patience = 50 * time.Millisecond
		one, err := attach(disk, far)
		if !fault.Is(err, "AG0911") {
			t.Fatalf("attached without a base: %v", err)
		}
		must(t, one.Close())
		if died {
			one, err = openFar(disk, machine("one", b))
		} else {
			one, err = attach(disk, machine("one", b))
		}
		must(t, err)
		must(t, errors.Join(story{1}.commit(one, 0), one.Close()))
		two, err := openFar(vfs.NewMem(), machine("two", b))
		must(t, err)
		must(t, errors.Join(story{1}.check(two, 1, 1), two.Close()))
	}
}

// noBase is a bucket that can be reached for small objects only.
type noBase struct{ objectstore.Bucket }

func (b noBase) Create(ctx context.Context, name string, data []byte) error {
	if strings.HasPrefix(name, "base/") {
		return errSilent
	}
	return b.Bucket.Create(ctx, name, data)
}

// TestLongLog reads a log that takes longer than the patience of its reader. The reader must not take a part of it for all.
func TestLongLog(t *testing.T) {
	b := &storetest.Memory{}
	one, err := attach(vfs.NewMem(), machine("one", b))
	must(t, err)
	for i := range 100 {
		must(t, write(t, one, func(b objectstore.Batch) error { return b.SetRef(fmt.Sprint(i), nil, []byte("1")) }))
	}
	far := machine("two", lateEntry{b})
	far.Patience = 50 * time.Millisecond
	two, err := openFar(vfs.NewMem(), far)
	if !fault.Is(err, "AG0911") { // on a starved machine, no entry may arrive in time
		must(t, err)
		_, err = two.Ref("99")
		must(t, errors.Join(err, two.Close()))
	}
	must(t, one.Close())
}

// lateEntry is a bucket that sends one entry only when the reader's time is over.
type lateEntry struct{ objectstore.Bucket }

func (l lateEntry) Get(ctx context.Context, name string) ([]byte, error) {
	if name == "log/0000000000000005" {
		<-ctx.Done()
	}
	return l.Bucket.Get(ctx, name)
}
