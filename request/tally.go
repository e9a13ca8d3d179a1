package request

import (
	"errors"
	"strings"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A Tally counts the stored requests of a replica for its limits. After the first count it reads only those that have changed. The zero value is
// ready, and safe for concurrent use.
type Tally struct {
	mu     sync.Mutex
	cursor objectstore.RefCursor
	sizes  map[string]int // by ref
	total  int
}

// Keep is like the function Keep.
func (t *Tally) Keep(l *ledger.Ledger, b objectstore.Batch, r Request) (Status, error) {
	return keep(l, b, r, func() error { return t.checkRoom(l, 1) })
}

// checkRoom fails if the repository cannot store this many more requests.
func (t *Tally) checkRoom(l *ledger.Ledger, more int) error {
	t.mu.Lock()
	defer t.mu.Unlock()

	changed, next, isComplete := l.Store().ChangedRefs(t.cursor)
	t.cursor = objectstore.RefCursor{} // after an error, all is counted again
	var err error
	if isComplete {
		err = t.countChanged(l, changed)
	} else {
		err = t.countAll(l)
	}
	if err != nil {
		return err
	}
	t.cursor = next

	if len(t.sizes)+more > MaxKept || t.total >= maxKeptSize {
		return fault.New(fault.InvalidRequest, "To send the requests: aergo push. To list them: aergo request. To delete one: aergo request drop ID",
			"this replica has %d waiting requests, which is the limit", len(t.sizes))
	}
	return nil
}

func (t *Tally) countAll(l *ledger.Ledger) error {
	t.sizes, t.total = map[string]int{}, 0
	return l.Store().Refs(refRequest, func(name string, data []byte) error {
		t.set(name, len(data))
		return nil
	})
}

func (t *Tally) countChanged(l *ledger.Ledger, changed []string) error {
	for _, name := range changed {
		if !strings.HasPrefix(name, refRequest) {
			continue
		}
		data, err := l.Store().Ref(name)
		if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
			return err
		}
		t.set(name, len(data))
	}
	return nil
}

// set records the size of a request, which is 0 if that is deleted.
func (t *Tally) set(name string, size int) {
	t.total += size - t.sizes[name]
	t.sizes[name] = size
	if size == 0 {
		delete(t.sizes, name)
	}
}
