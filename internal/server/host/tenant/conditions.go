package tenant

import (
	"maps"
	"os"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/health"
)

// condition is what the host has last found out about a ledger.
type condition struct {
	err  error  // why the ledger cannot take writes, or nil
	task string // the task that fails with err

	isProduced bool // the host makes its blocks
	wasOpen    bool // this was found while the ledger was open for writing, or in the attempt to open it

	files   filesStamp  // of a closed ledger when it was examined; zero if it has to be examined again
	damaged damagedFile // zero unless a read has met one
}

// isUnreadable reports whether the ledger cannot even be read.
func (c condition) isUnreadable() bool {
	return c.err != nil && (c.task == openTask || c.task == readTask)
}

// damagedFile is a file of a ledger's database in which a read has met damage. An examination reads little, and would miss it.
type damagedFile struct {
	path string
	info os.FileInfo
	err  error
}

// isUnchanged reports whether nobody has replaced or deleted the file.
func (d damagedFile) isUnchanged() bool {
	if d.info == nil {
		return false
	}
	now, err := os.Stat(d.path)
	return err == nil && os.SameFile(d.info, now) && now.ModTime().Equal(d.info.ModTime())
}

// conditions has the condition of each ledger, and keeps the problems among them on the health board. It is safe for
// concurrent use.
type conditions struct {
	board *health.Board

	mu      sync.Mutex // guards byPlace, and orders the reports to the board
	byPlace map[string]condition
}

func (all *conditions) get(place string) (c condition, isKnown bool) {
	all.mu.Lock()
	defer all.mu.Unlock()
	c, isKnown = all.byPlace[place]
	return c, isKnown
}

func (all *conditions) set(place string, c condition) {
	all.mu.Lock()
	defer all.mu.Unlock()
	old := all.byPlace[place]
	all.byPlace[place] = c

	if old.err != nil && (c.err == nil || c.task != old.task) {
		all.board.ReportIn(place, old.task, nil)
	}
	if c.err != nil {
		all.board.ReportIn(place, c.task, c.err)
	}
}

// drop forgets a place that has no ledger any more.
func (all *conditions) drop(place string) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if old := all.byPlace[place]; old.err != nil {
		all.board.ReportIn(place, old.task, nil)
	}
	delete(all.byPlace, place)
}

func (all *conditions) all() map[string]condition {
	all.mu.Lock()
	defer all.mu.Unlock()
	return maps.Clone(all.byPlace)
}
