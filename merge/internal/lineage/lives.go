package lineage

import "github.com/aergo-git/aergo-git/merge/internal/facts"

// This file sorts the writes of a series of transactions by the row that they belong to, and not by key. If row 7 moves to key 8 and a new
// row takes key 7, there are two lives, which share a key. Package account checks the laws of merging for each life.

// A Step is what one transaction has done to a row.
type Step[T any] struct {
	*facts.Row
	By T
}

// A Life has the steps of one row, in their order. It has at least one.
type Life[T any] struct {
	Steps []Step[T]
	// SharesKey tells that another row has had one of its keys. A row that is deleted and inserted again has two such lives.
	SharesKey bool
}

// Rows follows the rows that a series of transactions writes. T names a transaction. The zero value has no rows.
type Rows[T any] struct {
	Lives []*Life[T] // in the order of their first steps

	holders map[string]*Life[T] // the last row that has had each key
}

// Add adds rows of the next transaction. They change at once, so they may swap their keys.
func (r *Rows[T]) Add(by T, rows []*facts.Row) {
	if r.holders == nil {
		r.holders = map[string]*Life[T]{}
	}
	lives := make([]*Life[T], len(rows))
	for i, row := range rows {
		life := r.holders[string(row.From)]
		if life == nil || string(life.Steps[len(life.Steps)-1].To) != string(row.From) {
			life = &Life[T]{}
			r.Lives = append(r.Lives, life)
		}
		lives[i] = life
		r.hold(row.From, life)
	}

	for i, row := range rows {
		lives[i].Steps = append(lives[i].Steps, Step[T]{row, by})
		r.hold(row.To, lives[i])
	}
}

func (r *Rows[T]) hold(key []byte, life *Life[T]) {
	if key == nil {
		return
	}
	if other := r.holders[string(key)]; other != nil && other != life {
		other.SharesKey, life.SharesKey = true, true
	}
	r.holders[string(key)] = life
}

// Holder returns the last row that has had a key, or nil.
func (r *Rows[T]) Holder(key []byte) *Life[T] { return r.holders[string(key)] }
