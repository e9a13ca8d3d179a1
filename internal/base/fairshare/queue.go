package fairshare

import "sync"

// Queue is a bounded queue that is fair by account. The entries of one account stay in order, and the accounts are served
// round-robin. It is safe for concurrent use.
type Queue[T any] struct {
	limit int

	mu    sync.Mutex
	of    map[string][]T
	turns []string // accounts with entries, the next one first
	n     int
}

// NewQueue returns an empty queue with room for limit entries, of which each account gets its Share.
func NewQueue[T any](limit int) *Queue[T] {
	return &Queue[T]{limit: limit, of: map[string][]T{}}
}

// Add adds all entries or, if there is no room for them, none.
func (q *Queue[T]) Add(account string, entries ...T) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	has := q.of[account]
	if len(has)+len(entries) > Share(len(has), q.n, q.limit) {
		return false
	}
	if len(has) == 0 && len(entries) > 0 {
		q.turns = append(q.turns, account)
	}
	q.of[account] = append(has, entries...)
	q.n += len(entries)
	return true
}

// Take removes up to most entries, one of each account in turn.
func (q *Queue[T]) Take(most int) []T {
	q.mu.Lock()
	defer q.mu.Unlock()
	taken := make([]T, 0, min(most, q.n))
	for len(taken) < cap(taken) {
		account := q.turns[0]
		q.turns = q.turns[1:]
		rest := q.of[account]
		taken = append(taken, rest[0])
		if rest = rest[1:]; len(rest) > 0 {
			q.of[account], q.turns = rest, append(q.turns, account)
		} else {
			delete(q.of, account)
		}
	}
	q.n -= len(taken)
	return taken
}

// Requeue returns a taken entry to the front of its account's queue. It ignores the limit.
func (q *Queue[T]) Requeue(account string, entry T) {
	q.mu.Lock()
	defer q.mu.Unlock()
	has := q.of[account]
	if len(has) == 0 {
		q.turns = append(q.turns, account)
	}
	q.of[account] = append([]T{entry}, has...)
	q.n++
}

// Len returns the number of entries.
func (q *Queue[T]) Len() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.n
}
