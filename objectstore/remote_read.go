package objectstore

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// read applies the entries that this machine lacks. The caller holds sending, or nobody else has the store yet.
func (r *remote) read(ctx context.Context) error {
	after := ""
	if r.at.Entry > 0 {
		after = entryName(r.at.Entry - 1)
	}
	names, err := r.list(ctx, "log/", after)
	if err != nil {
		return err
	}
	if r.at.Entry > 0 {
		if len(names) == 0 || names[0] != entryName(r.at.Entry) {
			return r.gap(ctx, r.at.Entry)
		}
		names = names[1:]
	}
	for i := 0; i < len(names); i++ {
		n := r.at.Entry + 1 + uint64(i)
		if names[i] == entryName(n) {
			continue
		}
		// A list is no snapshot: it can lack an entry that was written meanwhile, and have the next one.
		if _, err := r.object(ctx, entryName(n)); errors.Is(err, ErrNotFound) {
			return r.gap(ctx, n)
		} else if err != nil {
			return r.unread(err)
		}
		names = slices.Insert(names, i, entryName(n))
	}
	for data, err := range r.get(ctx, names, readAhead) {
		if err == nil {
			err = r.apply(data)
		} else if !errors.Is(err, ErrNotFound) {
			err = r.unread(err)
		}
		if errors.Is(err, ErrNotFound) {
			err = ErrReplaced
		}
		if err != nil {
			return err
		}
	}
	r.looked = time.Now().Round(0) // use the wall clock, which also runs while the machine sleeps
	return nil
}

// gap explains why an entry is missing. If a newer base has replaced it, this machine must start from that base. Otherwise the
// bucket has lost it, and this disk may have the only copy.
func (r *remote) gap(ctx context.Context, number uint64) error {
	bases, err := r.list(ctx, basePrefix, "")
	switch {
	case err != nil:
		return err
	case len(bases) > 0 && bases[len(bases)-1] > baseName(number):
		return ErrReplaced
	case number > r.at.Entry:
		return r.damaged(entryName(number), ErrNotFound)
	}
	return fault.New(fault.StoreDamaged, "On the replica with the newest blocks, run aergo store detach. Then attach that replica under another name.",
		"the store %s has lost %s, which this replica has read. Nothing was changed here", r.Name, entryName(number))
}

func (r *remote) list(ctx context.Context, prefix, after string) ([]string, error) {
	names, err := r.bucket().List(ctx, prefix, after)
	if err != nil {
		err = r.unread(err)
	}
	// What lies deeper belongs to another ledger, which is kept below this one.
	return slices.DeleteFunc(names, func(name string) bool { return strings.Count(name, "/") > 1 }), err
}

func (r *remote) object(ctx context.Context, name string) ([]byte, error) {
	return r.bucket().Get(ctx, name)
}

// get reads objects in order, up to ahead of them at the same time.
func (r *remote) get(ctx context.Context, names []string, ahead int) iter.Seq2[[]byte, error] {
	type answer struct {
		data []byte
		err  error
	}
	return func(yield func([]byte, error) bool) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		next := make(chan chan answer, ahead-1)
		go func() {
			defer close(next)
			for _, name := range names {
				c := make(chan answer, 1)
				select {
				case next <- c:
				case <-ctx.Done():
					return
				}
				go func() {
					data, err := r.object(ctx, name)
					c <- answer{data, err}
				}()
			}
		}()
		for range names {
			c, more := <-next
			if !more { // the caller must not take some objects for all
				yield(nil, ctx.Err())
				return
			}
			if a := <-c; !yield(a.data, a.err) {
				return
			}
		}
	}
}

// apply checks an entry and stores its changes.
func (r *remote) apply(data []byte) error {
	db, name := r.db, entryName(r.at.Entry+1)
	var e entry
	signature, payload, id, err := unseal(data, &e)
	if err == nil {
		err = r.Check(e.Host, signature, id)
	}
	switch {
	case err != nil:
	case e.Number != r.at.Entry+1 || e.Before != r.at.ID || e.Payload != sha256.Sum256(payload):
		err = errors.New("it does not continue the entry before it")
	case e.Grant != nil:
		err = r.Admit(db, e.Host, e.Grant)
	case !bytes.Equal(e.Host, r.at.Host):
		err = errors.New("the machine that wrote it did not hold the write lease")
	case e.Compact && db.remote != nil && !bytes.Equal(e.Host, r.Host):
		return ErrReplaced // data derived from the erased bytes is still in use
	case e.Compact && !bytes.Equal(e.Host, r.Host) && r.cold.some.Load() && r.newerBase(r.ctx, r.at.Entry):
		return ErrReplaced // a compaction here would read all cold files
	}
	if err != nil {
		return r.damaged(name, err)
	}
	b := db.NewBatch().(*batch)
	defer b.Close()
	queued, err := r.queued(e.Queued)
	if err != nil {
		return err
	}
	if queued { // this disk has the changes, and newer ones
		if err := pebbleBatch(b).DeleteRange([]byte{spaceQueue}, queueKey(e.Queued+1), nil); err != nil {
			return err
		}
	} else if n, err := r.behind(); n > 0 || err != nil {
		return cmp.Or(err, r.parted(n))
	} else if err := unpack(payload, b); err != nil {
		return r.damaged(name, err)
	}
	number := db.last + 1
	if queued {
		number = 0
	}
	if err := r.store(b, e, id, len(data), number); err != nil || !e.Compact || queued {
		return err
	}
	r.replaced = true
	return db.compact(r.ctx, held{}, 0, nil)
}
