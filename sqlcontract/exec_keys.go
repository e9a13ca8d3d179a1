package sqlcontract

import (
	"cmp"
	"crypto/rand"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/analysis"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/sequence"
)

// generating returns the run's draws, and begins them at its first key.
func (r *run) generating() (_ *sequence.Draws, err error) {
	if r.draws != nil {
		return r.draws, nil
	}
	if r.s != nil && r.s.open != nil && r.header.Kind == KindCall {
		step := r.s.open
		r.draws = cmp.Or(step.Draws, sequence.NewDraws(step.Reservation, r.account)).Continue(step.Reserve)
		step.drawn = r.draws
		return r.draws, nil
	}
	var reserved Reservation
	if r.header == nil { // nothing repeats a call without a transaction
		_, err = rand.Read(reserved.Seed[:])
	} else {
		reserved, err = r.header.Reservation()
	}
	if r.draws = sequence.NewDraws(reserved, r.account); r.s != nil && r.s.keyTrial != nil {
		r.s.keyTrial.draws = r.draws
	}
	return r.draws, err
}

// A draw is a value that the running contract has generated.
type draw struct {
	keySource
	value any
}

// A keySource is an identity column. Without a table, it is a site that generates UUIDs.
type keySource struct{ table, name string }

// generate returns the next value of a source in the running contract.
func (r *run) generate(from keySource) (any, error) {
	draws, err := r.generating()
	if err != nil {
		return nil, err
	}
	value, err := r.drawFrom(draws, from)
	if err != nil {
		return nil, err
	}
	r.recordDraw(draw{from, value})
	return value, nil
}

func (r *run) drawFrom(draws *sequence.Draws, from keySource) (any, error) {
	if from.table == "" {
		return draws.UUID(r.contract.contract, from.name)
	}
	key, err := draws.Key(keyHost{r}, r.contract.contract, from.table, from.name)
	return key, keyFailure(err)
}

// checkKeys fails if the transaction has overwritten a row that already had one of its generated keys.
func (r *run) checkKeys() error {
	if r.draws == nil || r.migrating() {
		return nil
	}
	return keyFailure(r.draws.CheckOverwritten(func(yield func(key, old []byte) bool) {
		for _, row := range r.s.capture.rows {
			if row.Old != nil && !yield(row.Key, row.Old) {
				return
			}
		}
	}))
}

func keyFailure(err error) error {
	if e, ok := errors.AsType[*sequence.Error](err); ok {
		return fail(e.Code, e.Text)
	}
	return err
}

// deploying tells whether the transaction deploys the running contract.
func (r *run) deploying() bool {
	return r.header != nil && r.header.Kind == KindDeploy && r.header.Contract == r.contract.contract.Name
}

// migrating tells whether the transaction upgrades the running contract. The state has the old version's rows meanwhile.
func (r *run) migrating() bool { return r.deploying() && r.contract.version > 1 }

// keyHost implements sequence.Host.
type keyHost struct{ *run }

// CountFrom lets the deploy that creates a sequence count from its start, and a trial from the signer's cursor.
func (h keyHost) CountFrom(s Sequence) (int64, error) {
	switch {
	case h.migrating():
		old, err := h.s.tree.engine.deployed(h.s.get, s.Contract, int(h.contract.version-1))
		if err != nil || s.In(old) {
			return 0, err
		}
		return s.Start, nil
	case h.deploying():
		return s.Start, nil
	case h.s != nil && h.s.keyTrial != nil:
		return h.s.keyTrial.next(s)
	}
	return 0, nil
}

func (h keyHost) HasRow(stateKey []byte) (bool, error) {
	if h.s == nil || h.migrating() {
		return false, nil
	}
	_, ok, err := h.s.get(stateKey)
	if errors.Is(err, prolly.ErrErased) {
		return true, nil
	}
	return ok, err
}

// insertedKey is the value of an identity column in the last row that a statement has inserted.
type insertedKey struct {
	key   int64
	known bool
}

// insertTarget is the first identity column of the table into which a statement inserts.
type insertTarget struct {
	known    bool
	sequence *Sequence // nil if there is none
}

// insertedSequence returns the sequence of an insertTarget, or nil.
func insertedSequence(c *Contract, q *Query) *Sequence {
	t := analysis.InsertTarget(c, q.SQL)
	if t == nil {
		return nil
	}
	for i := range t.Columns {
		if s, ok := sequence.Of(c, t, i); ok {
			return &s
		}
	}
	return nil
}

// lastInserted finds the insertedKey of a statement that has just run. from is the number of rows that were captured before it.
func (r *run) lastInserted(st *statement, from int) (last insertedKey, err error) {
	c := r.contract.contract
	if c.Dialect < 2 || st.q.ReadOnly {
		return last, nil
	}
	if !st.target.known {
		st.target = insertTarget{known: true, sequence: insertedSequence(c, st.q)}
	}
	if s := st.target.sequence; s != nil {
		last.key, last.known, err = sequence.FirstKey(*s, func(yield func(key, value []byte) bool) {
			for _, row := range slices.Backward(r.s.capture.rows[from:]) {
				if row.Old == nil && row.New != nil && !yield(row.Key, row.New) {
					return
				}
			}
		})
	}
	return last, err
}

// LastInsertID returns the value of the identity column in the last row that the last ad-hoc statement of the transaction has
// inserted, without the rows of triggers. Like RowsAffected, it is not part of the stored receipt. ok is false if there is no such row.
func (r Receipt) LastInsertID() (key int64, ok bool) {
	return r.local().Key, r.local().HasKey
}
