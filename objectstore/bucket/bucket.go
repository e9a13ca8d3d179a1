// Package bucket has the places where a ledger can be kept beyond this machine: a bucket of an S3-compatible engine, or
// a folder, for example one on a file server.
//
//	b, err := bucket.Open("s3://backup/books")
//	err = bucket.Check(ctx, b) // does the engine keep its word?
//
// An engine must create an object only if there is none with its name, also if many ask at the same time
// (If-None-Match: *). Nothing else is asked of it.
package bucket

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Open returns the bucket with an address: s3://BUCKET/PREFIX, or the absolute path of a folder.
func Open(address string) (objectstore.Bucket, error) {
	if strings.HasPrefix(address, "s3://") {
		return openS3(address)
	}
	if !filepath.IsAbs(address) || strings.Contains(address, "://") {
		return nil, fault.New(fault.InvalidFlagValue, "aergo store check s3://BUCKET/PREFIX", "%q is neither an address like s3://bucket/books nor a folder", address)
	}
	return Folder(address), nil
}

// writers is the number of goroutines that race for a name in Check, and rounds is the number of races.
const (
	writers = 20
	rounds  = 10
)

// Check lets many writers race to create the same object, for several objects at once. It fails unless each race has exactly one
// winner and the object has the winner's bytes. A loser may get any error: some engines answer a race with a failure of their own.
func Check(ctx context.Context, b objectstore.Bucket) error {
	run, names, errs := rand.Text(), make([][]string, rounds), make([]error, rounds)
	var wait sync.WaitGroup
	for round := range rounds {
		wait.Go(func() {
			for try := 0; try == 0 || errors.Is(errs[round], errNoWinner) && try < 3; try++ { // such a race proves nothing
				names[round] = append(names[round], fmt.Sprintf("check/%s-%d-%d", run, round, try))
				errs[round] = race(ctx, b, names[round][try])
			}
		})
	}
	wait.Wait()
	deleted := b.Delete(context.WithoutCancel(ctx), slices.Concat(names...)...)
	return cmp.Or(cmp.Or(errs...), deleted)
}

// errNoWinner means that all writers of a race got an error.
var errNoWinner = errors.New("creating an object")

func race(ctx context.Context, b objectstore.Bucket, name string) error {
	var mu sync.Mutex
	var won []string
	var failed error
	var wait sync.WaitGroup
	start := make(chan struct{})
	for i := range writers {
		wait.Go(func() {
			<-start
			data := fmt.Sprint("writer ", i)
			err := b.Create(ctx, name, []byte(data))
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
	const next = "Use another storage server, or a newer version of this one. It must support If-None-Match on PUT."
	got, err := b.Get(ctx, name)
	switch {
	case len(won) > 1:
		return fault.New(fault.StoreUnsafe, next, "%d of %d writers were told that they created the same object. Two machines could both write the ledger, and lose blocks", len(won), writers)
	case len(won) == 0 && failed != nil:
		return fmt.Errorf("%w: %w", errNoWinner, failed)
	case err != nil:
		return fmt.Errorf("reading an object that was just created: %w", err)
	case len(won) == 0 || !bytes.Equal(got, []byte(won[0])):
		return fault.New(fault.StoreUnsafe, next, "the store confirmed one writer's object, but kept other bytes, so it cannot keep a ledger safely")
	}
	return nil
}
