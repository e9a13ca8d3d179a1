package health

import (
	"context"
	"maps"
	"sync"
	"time"
)

// watchEvery is how often Watch asks its source.
const watchEvery = 500 * time.Millisecond

// A Mirror keeps a copy of the problems of a source on a board. It is safe for concurrent use.
type Mirror struct {
	board  *Board
	source func() error

	mu     sync.Mutex // guards copied, and keeps an older answer of the source from replacing a newer one; taken before Board.mu
	copied map[key]bool
}

// Mirror returns a mirror of a source, which has not asked that source yet.
func (b *Board) Mirror(source func() error) *Mirror {
	return &Mirror{board: b, source: source}
}

// Refresh asks the source now.
func (m *Mirror) Refresh() {
	m.mu.Lock()
	defer m.mu.Unlock()

	gone := m.copied
	m.copied = map[key]bool{}
	for _, p := range Of(m.source()) {
		m.board.set(p)
		m.copied[p.key()] = true
		delete(gone, p.key())
	}
	for k := range gone {
		m.board.clear(k)
	}
}

// Watch refreshes the copy until ctx ends. Then it removes the problems without a log line, because nobody knows whether they
// have ended.
func (m *Mirror) Watch(ctx context.Context) {
	always := make(chan struct{})
	close(always)
	m.WatchOn(ctx, always)
}

// WatchOn is Watch for a source that is expensive to ask. It asks at the start, and after a signal on changed.
func (m *Mirror) WatchOn(ctx context.Context, changed <-chan struct{}) {
	for ctx.Err() == nil {
		m.Refresh()
		select {
		case <-time.After(watchEvery):
		case <-ctx.Done():
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	m.board.mu.Lock()
	defer m.board.mu.Unlock()
	maps.DeleteFunc(m.board.problems, func(k key, _ Problem) bool { return m.copied[k] })
}
