package repo

import (
	"errors"
	"path/filepath"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/health"
)

// The background tasks of a repository.
const (
	eraseTask   = "erasing values"
	tidyTask    = "collecting garbage"
	publishTask = "publishing the heads"
)

// background has the errors of background work.
type background struct {
	open    sync.Once
	lasting *health.Board // of work that a later process continues
	current health.Board  // of work that ends with this process
}

func (r *Repository) lastingFailures() *health.Board {
	b := &r.background
	b.open.Do(func() {
		if b.lasting = (&health.Board{}); r.dir != "" {
			b.lasting = health.InFile(filepath.Join(r.dir, metaDir, "failures"))
		}
	})
	return b.lasting
}

// attempt runs a background task and records the result. It does nothing if this process cannot write.
func (r *Repository) attempt(task string, work func() error) {
	if r.ledger.Store().Writable() == nil {
		r.lastingFailures().Report(task, work())
	}
}

// Failed joins the errors of all background work whose last attempt has failed: the work with the bucket, erasing, collecting
// garbage and publishing heads. It returns nil if there are none.
func (s Node) Failed() error {
	return errors.Join(s.ledger.Store().Failed(), s.lastingFailures().Err(), s.background.current.Err())
}

// RetryFailed erases and collects garbage again if the last attempt has failed. Close does that, too, so only a program that keeps
// the repository open needs it.
func (s Node) RetryFailed() {
	for task, work := range map[string]func() error{eraseTask: s.eraseDue, tidyTask: s.collectIfDue} {
		if s.lastingFailures().Failing(task) {
			s.attempt(task, work)
		}
	}
}
