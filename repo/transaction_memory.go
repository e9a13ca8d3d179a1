package repo

import (
	"context"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/membudget"
)

// largeWorkspace is the memory of a transaction from which its workspace is closed at its end, and not kept for the next one.
const largeWorkspace = 16 << 20

// charge counts more bytes that the transaction keeps until its end, against the memory budget of a server's client. The estimate includes
// what Commit needs.
func (t *Transaction) charge(ctx context.Context, bytes int) error {
	if t.memory.Account() == nil {
		t.memory = membudget.HoldFor(ctx)
	}
	if err := t.memory.Resize((t.bytes + bytes) * membudget.PerByte); err != nil { // a rollback to a savepoint has reduced t.bytes
		return err
	}
	t.bytes += bytes
	return nil
}

// textBytes returns how much memory the part needs for the text of one more statement.
func (p *part) textBytes(text string, args map[string]any) int {
	if p.noText {
		return 0
	}
	return len(text) + membudget.OfValues(slices.Collect(maps.Values(args)))
}

// releaseMemory gives the memory of the transaction back to the budget.
func (t *Transaction) releaseMemory() {
	if t.memory.Size() > largeWorkspace {
		_ = t.on.r.pipeline.Scratch().Discard(t.begun) // the transaction is over in any case, and the next process deletes the files
	}
	t.memory.Release()
}
