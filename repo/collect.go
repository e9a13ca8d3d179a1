package repo

import (
	"context"
	"errors"
	"path/filepath"

	"github.com/aergo-git/aergo-git/repo/internal/gc"
)

// Garbage counts the data that Collect removes: Blocks of deleted branches or undone blocks, their Transactions and Bytes, the
// working Trees of deleted branches, the States of old blocks, and the parts of Files that nothing names. Waiting is the number of
// blocks that a later call will remove.
type Garbage = gc.Garbage

// Collect deletes unneeded data. It keeps blocks that a branch, a tag, a published head, an open
// merge or the directory needs. It deletes other blocks 14 days after it found them first, or at
// once with now. Of the stored states, it keeps those that (*states.Store).Thin names. With dry, it
// only returns what it would delete.
func (r *Repository) Collect(ctx context.Context, now, dry bool) (Garbage, error) {
	if err := r.admitWriteUnless(ctx, dry); err != nil {
		return Garbage{}, err
	}

	return r.collector.Collect(ctx, now, dry)
}

// GitDir is the folder for the ledger's git commits. They have values of the ledger, so an erasure deletes it.
func (s Node) GitDir() string { return filepath.Join(s.dir, metaDir, "git") }

// OnErase sets a function that an erasure calls instead of deleting GitDir. It applies until the repository is closed.
func (s Node) OnErase(forget func() error) { s.collector.OnErase(forget) }

// Failed joins the errors of all background work whose last attempt has failed: the work with the bucket, erasing, collecting
// garbage and publishing heads. It returns nil if there are none.
func (s Node) Failed() error {
	if err := s.checkOpen(); err != nil {
		return err
	}

	return errors.Join(s.ledger.Store().Failed(), s.collector.Err(), s.publishing.Err())
}

// RetryFailed erases and collects garbage again if the last attempt has failed. Close does that, too, so only a program that keeps
// the repository open needs it.
func (s Node) RetryFailed() {
	if s.admitWrite(context.Background()) == nil {
		s.collector.RetryFailed()
	}
}
