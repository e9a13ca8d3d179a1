package objectstore_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/retry"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/storetest"
)

// refusing is a bucket that refuses the requests that begin with a text, such as "create base/".
type refusing struct {
	storetest.Memory
	what atomic.Value
	kind retry.Kind
}

func (b *refusing) refusal(request string) error {
	if what, _ := b.what.Load().(string); what != "" && strings.HasPrefix(request, what) {
		return b.kind.Mark(errors.New("access denied"))
	}
	return nil
}

func (b *refusing) Create(ctx context.Context, name string, data []byte) error {
	if err := b.refusal("create " + name); err != nil {
		return err
	}
	return b.Memory.Create(ctx, name, data)
}

func (b *refusing) Get(ctx context.Context, name string) ([]byte, error) {
	if err := b.refusal("read " + name); err != nil {
		return nil, err
	}
	return b.Memory.Get(ctx, name)
}

func (b *refusing) Part(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	if err := b.refusal("read " + name); err != nil {
		return nil, err
	}
	return b.Memory.Part(ctx, name, offset, length)
}

func (b *refusing) List(ctx context.Context, prefix, after string) ([]string, error) {
	if err := b.refusal("read " + prefix); err != nil {
		return nil, err
	}
	return b.Memory.List(ctx, prefix, after)
}

func (b *refusing) Delete(ctx context.Context, names ...string) error {
	if err := b.refusal("delete"); err != nil {
		return err
	}
	return b.Memory.Delete(ctx, names...)
}

// await waits until the failures of a store name a task, or until there are none if task is empty.
func await(t *testing.T, db *objectstore.DB, task string) {
	t.Helper()
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(10 * time.Millisecond) {
		err := db.Failed()
		if task == "" && err == nil || task != "" && err != nil && strings.Contains(err.Error(), task+" fails") && strings.Contains(err.Error(), "access denied") {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("the failures are %v, want %q", err, task)
		}
	}
}

func TestAFailureIsKnownUntilTheWorkSucceeds(t *testing.T) {
	t.Parallel()
	commit := func(db *objectstore.DB) error { return story{1}.commit(db, 1) }
	for name, x := range map[string]struct {
		refused, task string
		behind        bool
		work          func(*objectstore.DB) error
	}{
		"read":          {"read", "reading the store", false, func(db *objectstore.DB) error { return db.Refresh(context.Background()) }},
		"write":         {"create log/", "writing to the store", false, commit},
		"delayed write": {"create log/", "writing to the store", true, commit},
		"base":          {"create base/", "writing a base snapshot to the store", false, func(db *objectstore.DB) error { return db.Trim(context.Background()) }},
		"sweep":         {"delete", "deleting old objects from the store", false, func(db *objectstore.DB) error { return db.Rebase(context.Background()) }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, disk := &refusing{}, vfs.NewMem()
			far := machine("one", b)
			far.Behind, far.Patience = x.behind, 300*time.Millisecond
			db, err := attach(disk, far)
			must(t, err)
			must(t, story{1}.commit(db, 0))
			must(t, db.Failed())
			b.what.Store(x.refused)
			if err := x.work(db); (err == nil) != x.behind {
				t.Errorf("the work ends with %v", err)
			}
			await(t, db, x.task)
			must(t, db.Close())

			db, err = openFar(disk, far)
			must(t, err)
			if db.Failed() == nil {
				t.Error("the next process does not know the failure")
			}
			b.what.Store("")
			must(t, db.Refresh(t.Context())) // as a server does, which then needs no client to recover
			await(t, db, "")
			must(t, db.Close())

			db, err = openFar(disk, far)
			must(t, err)
			must(t, errors.Join(db.Failed(), db.Close()))
		})
	}
}

func TestOnlyAWriteThatMayHaveArrivedIsCalledUnknown(t *testing.T) {
	t.Parallel()
	for _, kind := range []retry.Kind{retry.Final, retry.Passing, retry.Unknown} {
		b := &refusing{kind: kind}
		far := machine("one", b)
		far.Patience = 300 * time.Millisecond
		db, err := attach(vfs.NewMem(), far)
		must(t, err)
		b.what.Store("create log/")
		if err := (story{1}).commit(db, 0); !fault.Is(err, fault.StoreUnreachable) || strings.Contains(err.Error(), "unknown") != (kind == retry.Unknown) {
			t.Errorf("kind %d: %v", kind, err)
		}
		b.what.Store("")
		must(t, errors.Join(story{1}.commit(db, 0), db.Close()))
	}
}

func TestAFailedReadOfAColdFileIsRepeated(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	b := &refusing{}
	db, v := chilled(t, vfs.NewMem(), b, 3100)
	defer db.Close()
	must(t, db.Refresh(t.Context()))
	b.what.Store("read file/")
	if err := v.check(db); !isCold(err) {
		t.Fatalf("reading gives %v", err)
	}
	await(t, db, "reading cold files from the store")
	b.what.Store("")
	await(t, db, "")
}

func TestRecallDoesNotSkipADamagedStub(t *testing.T) {
	t.Parallel()
	disk := vfs.NewMem()
	db, _ := chilled(t, disk, &storetest.Memory{}, 3200)
	defer db.Close()
	f, err := disk.Create("store/999999.sst", vfs.WriteCategoryUnspecified)
	must(t, err)
	_, err = f.Write([]byte("aergo-cold 1\ndamaged"))
	must(t, errors.Join(err, f.Close()))
	if _, damaged := errors.AsType[*objectstore.CorruptError](db.Recall(t.Context())); !damaged {
		t.Error("Recall claims that all files are on the disk again")
	}
}
