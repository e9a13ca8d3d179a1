package repo

import (
	"slices"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An UPDATE that keeps the values of a row leaves no trace in the state. But programs for PostgreSQL use one to make concurrent transactions
// under REPEATABLE READ fail. So the repository remembers the rows that recent commits have touched in this way.

// maxTouchedRows is the number of such rows that a repository remembers at least. It keeps at most twice as many.
const maxTouchedRows = 10_000

// touchedRows has the time of the last such commit for each row. The zero value is ready, and is safe for concurrent use.
type touchedRows struct {
	mu           sync.Mutex
	newer, older map[rowOnBranch]time.Time
}

type rowOnBranch struct {
	branch branch.ID
	key    string
}

// touches are the state keys of the rows that the statements of a transaction have touched.
type touches struct {
	keys   []string
	before *touches // a list that copies of a transaction share
}

// with returns the list, which may be nil, with the rows that one more statement has written without changing them.
func (list *touches) with(written []sqlcontract.RowChange) *touches {
	var keys []string
	for _, c := range written {
		if keepsValues(c) && !c.Derived() {
			keys = append(keys, string(c.Key))
		}
	}
	if keys == nil {
		return list
	}
	return &touches{keys, list}
}

func keepsValues(c sqlcontract.RowChange) bool {
	return (c.Old == nil) == (c.New == nil) && slices.Equal(c.Old, c.New)
}

// note remembers the rows of a transaction that has just been committed.
func (rows *touchedRows) note(on branch.ID, list *touches) {
	now := time.Now()
	rows.mu.Lock()
	defer rows.mu.Unlock()
	for ; list != nil; list = list.before {
		for _, key := range list.keys {
			if rows.newer == nil || len(rows.newer) >= maxTouchedRows {
				rows.older, rows.newer = rows.newer, map[rowOnBranch]time.Time{}
			}
			rows.newer[rowOnBranch{on, key}] = now
		}
	}
}

// hasAnySince reports whether one of some rows was touched after a time.
func (rows *touchedRows) hasAnySince(since time.Time, on branch.ID, keys []string) bool {
	rows.mu.Lock()
	defer rows.mu.Unlock()
	return slices.ContainsFunc(keys, func(key string) bool {
		row := rowOnBranch{on, key}
		return rows.newer[row].After(since) || rows.older[row].After(since)
	})
}
