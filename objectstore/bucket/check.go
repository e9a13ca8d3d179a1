package bucket

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/retry"
	"github.com/aergo-git/aergo-git/objectstore"
)

const (
	// checkPrefix begins the names of the objects that Check creates.
	checkPrefix = "check/"

	// writers is the number of goroutines that race for a name, and rounds is the number of races.
	writers = 20
	rounds  = 10
)

// Check tests all that a ledger needs of a bucket, as the package comment lists it. It deletes the objects that it creates.
func Check(ctx context.Context, b objectstore.Bucket) error {
	c := &checker{Bucket: objectstore.WithRetry(b), prefix: checkPrefix + rand.Text() + "-"}
	for _, step := range []func(context.Context) error{c.reads, c.races, c.lists, c.deletes} {
		if err := step(ctx); err != nil {
			_ = c.Delete(retry.Briefly(context.WithoutCancel(ctx)), c.names...) // the first error tells more
			return err
		}
	}
	return nil
}

// checker is one run of Check.
type checker struct {
	objectstore.Bucket
	prefix string

	mu    sync.Mutex // guards names during the races
	names []string   // of its objects
}

func unsafeStore(what string, args ...any) error {
	return fault.New(fault.StoreUnsafe, "Use another storage server, or a newer version of this one. It must support If-None-Match on PUT, ranges, and sorted lists with start-after.", what, args...)
}

// newName returns a random name, so that the order of the names is not that of their creation.
func (c *checker) newName() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.names = append(c.names, c.prefix+rand.Text())
	return c.names[len(c.names)-1]
}

// absent checks that an object is reported as missing.
func (c *checker) absent(ctx context.Context, name string) error {
	_, err := c.Get(ctx, name)
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil
	}
	return cmp.Or(err, unsafeStore("the store returns an object that is deleted or was never created"))
}

// content reads an object that must exist.
func (c *checker) content(ctx context.Context, name string) ([]byte, error) {
	data, err := c.Get(ctx, name)
	if errors.Is(err, objectstore.ErrNotFound) {
		err = unsafeStore("the store does not find an object that it has just created")
	}
	return data, err
}

// reads checks that a new object can be read at once, whole and in part, and cannot be replaced.
func (c *checker) reads(ctx context.Context) error {
	name, data := c.newName(), make([]byte, 1000)
	_, _ = rand.Read(data)                      // it never fails
	if err := c.absent(ctx, name); err != nil { // a cache would remember this answer
		return err
	}
	if err := c.Create(ctx, name, data); err != nil && !errors.Is(err, objectstore.ErrExists) {
		return err
	}
	if err := c.Create(ctx, name, []byte("other")); !errors.Is(err, objectstore.ErrExists) {
		return cmp.Or(err, unsafeStore("the store lets a writer replace an object. Two machines could both write the ledger, and lose blocks"))
	}
	if got, err := c.content(ctx, name); err != nil || !bytes.Equal(got, data) {
		return cmp.Or(err, unsafeStore("the store returns other bytes than it was given"))
	}
	got, err := c.Part(ctx, name, 300, 200)
	if err != nil && retry.KindOf(err) != retry.Final {
		return err
	}
	if err != nil || !bytes.Equal(got, data[300:500]) {
		return unsafeStore("the store cannot read a range of an object: %w", cmp.Or(err, errors.New("it returns other bytes")))
	}
	return nil
}

// errNoWinner means that no writer of a race was told that it has won. The answer may have been lost, so it proves nothing.
var errNoWinner = unsafeStore("the store created an object, but refused all of its writers")

// races lets many writers race to create the same object, for several objects at once.
func (c *checker) races(ctx context.Context) error {
	errs := make([]error, rounds)
	var wait sync.WaitGroup
	for round := range rounds {
		wait.Go(func() { errs[round] = c.race(ctx, c.newName()) })
	}
	wait.Wait()
	if errs = slices.DeleteFunc(errs, func(err error) bool { return err == errNoWinner }); len(errs) == 0 {
		return errNoWinner
	}
	return cmp.Or(errs...)
}

// race fails unless exactly one writer wins, and the object has the winner's bytes. A loser may get any error: some engines answer
// a race with a failure of their own.
func (c *checker) race(ctx context.Context, name string) error {
	var mu sync.Mutex
	var won []string
	var failed error
	var wait sync.WaitGroup
	start := make(chan struct{})
	for i := range writers {
		wait.Go(func() {
			<-start
			data := fmt.Sprint("writer ", i)
			err := c.Create(ctx, name, []byte(data))
			mu.Lock()
			defer mu.Unlock()
			if err == nil {
				won = append(won, data)
			} else if !errors.Is(err, objectstore.ErrExists) {
				failed = err
			}
		})
	}
	close(start)
	wait.Wait()
	if len(won) == 0 && failed != nil {
		return failed
	}
	switch got, err := c.content(ctx, name); {
	case len(won) > 1:
		return unsafeStore("%d of %d writers were told that they created the same object. Two machines could both write the ledger, and lose blocks", len(won), writers)
	case err != nil:
		return err
	case len(won) == 0:
		return errNoWinner
	case string(got) != won[0]:
		return unsafeStore("the store confirmed one writer's object, but kept other bytes, so it cannot keep a ledger safely")
	}
	return nil
}

// lists checks that lists are complete and sorted, and obey their prefix and their start.
func (c *checker) lists(ctx context.Context) error {
	slices.Sort(c.names)
	for _, x := range []struct {
		prefix, after string
		want          []string
		what          string
	}{
		{c.prefix, "", c.names, "all new objects in the order of their names"},
		{c.prefix, c.names[3], c.names[4:], "the objects after a given one"},
		{c.prefix, c.names[3] + "0", c.names[4:], "the objects after a name that no object has"},
		{c.names[3], "", c.names[3:4], "only the objects with a given prefix"},
	} {
		if got, err := c.List(ctx, x.prefix, x.after); err != nil || !slices.Equal(got, x.want) {
			return cmp.Or(err, unsafeStore("the store does not list %s, so other machines could not read the ledger", x.what))
		}
	}
	return nil
}

// deletes checks that deleted objects are gone, and that a missing one is no error.
func (c *checker) deletes(ctx context.Context) error {
	c.newName()
	if err := c.Delete(ctx, c.names...); err != nil {
		return err
	}
	if left, err := c.List(ctx, c.prefix, ""); err != nil || len(left) > 0 {
		return cmp.Or(err, unsafeStore("the store still lists objects that it has deleted, so erased values would stay there"))
	}
	return c.absent(ctx, c.names[0])
}
