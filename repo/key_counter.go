package repo

import (
	"cmp"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/keyrange"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// KeyCounter is the position of this replica in the keys of an identity column on one branch. It is local, and belongs to no transaction.
//
// If its sequence names no column, it has a range of the values of a PostgreSQL sequence whose position is in the table, unless it
// [KeyCounter.CountsFromStart].
type KeyCounter struct {
	r      *Repository
	writer keyrange.Writer
	of     sqlcontract.Sequence
}

// KeyPosition is the state of a KeyCounter.
type KeyPosition = keyrange.Setting

// MayWriteRows fails unless an account may write the rows of a contract on a branch with SQL, or propose that.
func (r *Repository) MayWriteRows(branch string, who objectstore.Account, contract string) error {
	s, _, err := r.writerOn(branch, who)
	if err != nil {
		return err
	}
	q := sqlcontract.Request{Kind: sqlcontract.KindCall, Contract: contract, Action: ";", Account: who}
	owner, err := r.ledger.ProposedTo(s.state, q)
	if err = cmp.Or(err, s.markProposal(&q)); err != nil {
		return err
	}
	c, _ := r.ledger.Engine().ContractAt(s.state, contract) // an open transaction may be creating it
	if owner != q.ProposedTo || c != nil && !c.OwnerMay("WRITE") {
		return fault.New(fault.PermissionDenied, "Call an action of the contract, or ask its owner for a role that may write.", "%s may not write the rows of %s", who, contract)
	}
	return nil
}

// KeyCounter returns a counter for an account that may write the branch. The caller checks its right to the contract.
func (r *Repository) KeyCounter(branch string, who objectstore.Account, of sqlcontract.Sequence) (KeyCounter, error) {
	access, err := r.ledger.AccessOf(who)
	if err = cmp.Or(err, checkCounter(access, of)); err != nil {
		return KeyCounter{}, err
	}
	_, w, err := r.writerOn(branch, who)
	if err == nil && of.Column == "" && !w.Produces {
		w.Validates, err = r.validatesHere(w.Branch)
	}
	return KeyCounter{r, w, of}, err
}

// checkCounter refuses a counter that would tell a reader of hidden rows or cells.
func checkCounter(access *sqlcontract.Access, of sqlcontract.Sequence) error {
	table, column := of.Place()
	if table == nil { // a range of a table's sequence is random, and the table's row is read with a query
		return nil
	}
	if access.HidesRows(of.Contract, table) || access.HidesColumn(of.Contract, table, column) {
		return access.Refuse("use the sequence of " + of.String())
	}
	return nil
}

func (r *Repository) writerOn(branch string, who objectstore.Account) (s signer, w keyrange.Writer, err error) {
	s = signer{r: r, identity: identity{account: who}}
	if s.record, err = r.ledger.Record(branch); err != nil {
		return s, w, err
	} else if s.state, err = r.ledger.HeadState(s.record.ID); err != nil {
		return s, w, err
	}
	w, may, err := s.keyWriter(sqlcontract.Request{Account: who})
	if err == nil && !may {
		err = fault.New(fault.PermissionDenied, "Ask an admin for the role writer on this branch.", "%s may not write branch %s here", who, s.record.Name)
	}
	return s, w, err
}

// Next takes a key.
func (k KeyCounter) Next() (int64, error) {
	if err := k.r.checkOpen(); err != nil {
		return 0, err
	}

	span, err := k.r.cursors.Reserve(k.writer, sqlcontract.KeyNeed{Sequence: k.of, Count: 1})
	if err == nil && span.Count == 0 {
		err = fault.New(fault.KeysExhausted, "", "column %s has no free keys left", k.of)
	}
	return span.First, err
}

// Set chooses the next key. Until the repository is closed or the branch gets another producer, the counter then ignores the keys of the rows. It does so only
// for the producer of the branch on which the column was created; creates says that an open transaction is doing that. Elsewhere ok is false.
func (k KeyCounter) Set(to KeyPosition, creates bool) (undo func(), ok bool, err error) {
	if err := k.r.checkOpen(); err != nil {
		return undo, ok, err
	}

	return k.r.cursors.Set(k.writer, k.of, to, creates)
}

// CountsFromStart reports whether the counter has the low keys, and not a range as most branches and clones have. If the sequence is
// a table, the caller then counts in its row, and must not call Next.
func (k KeyCounter) CountsFromStart() (bool, error) {
	if err := k.r.checkOpen(); err != nil {
		return false, err
	}

	return k.r.cursors.IsFirst(k.writer, k.of)
}

// MovePast moves the counter to a fresh range above a key from the range of another branch or clone, unless it is above that key
// already. It returns the next key, which the caller stores if it counts in a table's row. ok is false, and the counter stays, if the
// key is one of the low keys, or if no row of an identity column has it or one just below it.
func (k KeyCounter) MovePast(key int64) (next int64, ok bool, err error) {
	if err := k.r.checkOpen(); err != nil {
		return 0, false, err
	}

	return k.r.cursors.MovePast(k.writer, k.of, key)
}

// Save stores the counter now. Otherwise the next block stores it.
func (k KeyCounter) Save() error {
	if err := k.r.checkOpen(); err != nil {
		return err
	}
	return k.r.saveCursors()
}

// NextKey returns the key with which a copy of a revision can continue an identity column.
func (r *Repository) NextKey(revision string, of sqlcontract.Sequence) (at KeyPosition, err error) {
	state, err := r.ledger.StateOf(revision)
	if err != nil {
		return at, err
	}
	access, err := r.ledger.Access()
	if err = cmp.Or(err, checkCounter(access, of)); err != nil {
		return at, err
	}
	directory, err := r.ledger.DD().Head()
	if err != nil {
		return at, err
	}
	at, exact := KeyPosition{Next: of.Start}, false
	if record, err := r.ledger.Record(revision); err == nil { // other revisions have no counter
		w := keyrange.Writer{Branch: record.ID, State: state}
		if w.Epoch, err = epochOf(directory, record.ID); err != nil {
			return at, err
		} else if at, exact, err = r.cursors.Position(w, of); exact || err != nil {
			return at, err
		}
	}
	if of.Column == "" {
		return at, nil
	}
	highest, found, err := r.ledger.Engine().HighestKey(state, of, at.Next, of.Max+1)
	if found {
		at = KeyPosition{Next: highest + 1, Called: true}
	}
	return at, err
}
