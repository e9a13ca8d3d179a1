package repo

import (
	"context"
	"errors"
	"time"

	"github.com/aergo-git/aergo-git/objectstore"
)

const (
	// followInterval is how often an open replica asks its bucket for changes. maxFollowPause is the longest pause after errors.
	followInterval = time.Second
	maxFollowPause = time.Minute
)

// FollowBucket keeps an open replica of a ledger in sync with its bucket until ctx ends, about a second behind
// the writing machine. On the writing machine, it publishes the heads of the branches that the node's key
// produces, because others can fetch only published blocks from the replicas; a nil key publishes nothing.
//
// After objectstore.ErrReplaced, close the repository and open it again. After other errors it calls onError and tries again.
func (s Node) FollowBucket(ctx context.Context, onError func(error)) error {
	if err := s.checkOpen(); err != nil {
		return err
	}
	if err := s.checkNotReadOnlyView(); err != nil {
		return err
	}
	ctx, release := s.untilClosed(ctx)
	defer release()

	db := s.ledger.Store()
	if db.Bucket() == nil {
		return nil
	}
	first := make(chan struct{}) // closed, so that earlier blocks are published, too
	close(first)
	moved := (<-chan struct{})(first)
	for pause := followInterval; ; {
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return s.checkOpen()
		}
		err := db.Follow(ctx)
		if ctx.Err() != nil {
			return s.checkOpen()
		}
		if errors.Is(err, objectstore.ErrReplaced) {
			return err
		}
		if err != nil {
			if onError != nil {
				onError(err)
			}
			pause = min(2*pause, maxFollowPause)
			continue
		}
		pause = followInterval
		s.pipeline.ReleaseDeleted() // the writing machine may have deleted branches
		select {
		case <-moved:
			moved = s.changed.Next()
			if s.key != nil && db.Writable() == nil {
				_, err = s.replica().BackedUp(s.key)
			}
			if s.publishing.Report("publishing the heads", err); err != nil {
				moved = first // try again without waiting for a change
			}
		default:
		}
	}
}
