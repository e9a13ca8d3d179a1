package membudget

import (
	"context"
	"time"
)

const (
	// granule is the step in which a hold counts, so that most changes of its size take no lock.
	granule = 32 << 10
	// maxWait is how long Await waits for other work to end.
	maxWait = time.Second
)

// Hold is the memory of one piece of work. The zero value has no limit. It is not safe for concurrent use. Do not copy it while it holds bytes.
type Hold struct {
	account *Account
	size    int64
}

// Hold returns an empty hold.
func (a *Account) Hold() Hold { return Hold{account: a} }

// HoldFor returns an empty hold on the account of a context.
func HoldFor(ctx context.Context) Hold { return From(ctx).Hold() }

// Account returns the account of the hold, or nil.
func (h *Hold) Account() *Account { return h.account }

// Size returns the bytes that the hold has. It is zero without an account.
func (h *Hold) Size() int { return int(h.size) }

// Resize sets the size of the hold. After an error it has its old size. Shrinking never fails. Resize does not wait, so the caller may hold locks.
func (h *Hold) Resize(bytes int) error {
	_, err := h.resize(bytes, false)
	return err
}

// Grow adds bytes to the hold, as Resize does.
func (h *Hold) Grow(bytes int) error { return h.Resize(h.Size() + bytes) }

// Await is Resize, but waits briefly for other work to end. It is for the beginning of work, where the caller keeps nobody else waiting.
func (h *Hold) Await(ctx context.Context, bytes int) error {
	freed, err := h.resize(bytes, true)
	if freed == nil {
		return err
	}

	timeout := time.NewTimer(maxWait)
	defer timeout.Stop()
	for freed != nil {
		select {
		case <-freed:
			freed, err = h.resize(bytes, true)
		case <-timeout.C:
			return h.Resize(bytes)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return err
}

// Shrink reduces the hold to at most so many bytes.
func (h *Hold) Shrink(bytes int) {
	_ = h.Resize(min(bytes, h.Size())) // only growth can fail
}

// Release empties the hold. It can be used again.
func (h *Hold) Release() { h.Shrink(0) }

func (h *Hold) resize(bytes int, mayWait bool) (freed <-chan struct{}, err error) {
	if h.account == nil {
		return nil, nil
	}
	size := int64(max(bytes, 0))
	if more := (size/granule - h.size/granule) * granule; more != 0 {
		if freed, err := h.account.change(more, mayWait); err != nil {
			return freed, err
		}
	}
	h.size = size
	return nil, nil
}
