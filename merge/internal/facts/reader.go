package facts

import (
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Location is the place of a transaction in a block.
type Location struct {
	Block    objectstore.Hash
	Position int
}

// A Reader gets the facts about stored transactions, when it is asked. It runs a call again only if the change list may hide something.
type Reader struct {
	history    *branch.History
	blocks     *history.Blocks
	session    *sqlcontract.Session // without one, facts are inferred
	Programs   Programs
	known      map[Location]*Change
	reached    Location // the transaction that the session's Rerun would run next
	needsOrder bool
}

// NewReader returns a reader without a session, see Watch.
func NewReader(history *branch.History, blocks *history.Blocks) *Reader {
	return &Reader{history: history, blocks: blocks, Programs: Programs{}, known: map[Location]*Change{}}
}

// Watch makes a session log its writes, and lets the reader run calls again beside it.
func (f *Reader) Watch(s *sqlcontract.Session) {
	s.LogWrites()
	f.session, f.reached = s, Location{}
}

// RequireOrder makes the later results of Of have their writes in order, which only a second run tells.
func (f *Reader) RequireOrder() { f.needsOrder = true }

// ProgramAt returns the program of a call, or nil if the transaction is no call of a deployed contract.
func (f *Reader) ProgramAt(at Location, h sqlcontract.Header) (*Program, error) {
	if h.Kind != sqlcontract.KindCall || sqlcontract.IsSystem(h.Contract) {
		return nil, nil
	}
	versions, _, err := f.blocks.VersionsIn(at.Block, at.Position, h.Contract)
	if err != nil || len(versions) == 0 {
		return nil, history.Lacking(err)
	}
	return f.Programs.Of(versions[0].Contract(), h.Action), nil
}

// Of returns the change of a transaction. It is nil if there is nothing to know beyond the change list, see facts.FromList.
func (f *Reader) Of(at Location, t sqlcontract.Transaction) (*Change, error) {
	if change, isKnown := f.known[at]; isKnown {
		return change, nil
	}
	change, err := f.derive(at, t)
	if err != nil {
		return nil, err
	}
	f.known[at] = change
	return change, nil
}

func (f *Reader) derive(at Location, t sqlcontract.Transaction) (*Change, error) {
	h, err := sqlcontract.DecodeHeader(t.Data)
	if err != nil {
		return nil, err
	}
	if h.HasRowChanges() {
		return f.Claimed(at, h)
	}
	program, err := f.ProgramAt(at, h)
	if program == nil {
		return nil, err
	}
	list, err := f.blocks.Changes(at.Block, at.Position)
	if err != nil {
		return nil, err
	}
	list = slices.DeleteFunc(tablerow.OnlyData(list), tablerow.IsFee)
	if needsLog, err := program.NeedsLog(list); err != nil || !needsLog {
		return nil, err
	}

	if !f.needsOrder {
		change, err := Derive(program, list)
		if err != nil || change != nil {
			return change, err
		}
	}

	log, err := f.runAgain(at, t)
	if err != nil && !history.IsUnavailable(err) {
		return nil, err
	}
	if change := FromLog(log); change.Explains(list) {
		return change, nil
	}

	if list, err = tablerow.WithoutDroppedValues(program.Contract, list); err != nil {
		return nil, err
	}
	return Infer(program, list)
}

// Claimed returns the change that the signer of row changes has recorded, or nil.
func (f *Reader) Claimed(at Location, h sqlcontract.Header) (*Change, error) {
	rows := claims.Of(h.Extensions).Rows
	if len(rows) == 0 {
		return nil, nil
	}
	list, err := f.claimable(at, h)
	if err != nil {
		return nil, err
	}
	return FromClaim(rows, list), nil
}

// Returned returns the deleted rows that a merge claims to bring back with some row changes. For each state key, it has a block with that row.
func (f *Reader) Returned(at Location, h sqlcontract.Header) (map[string]objectstore.Hash, error) {
	returns := claims.ReturnsOf(h.Extensions)
	if len(returns) == 0 {
		return nil, nil
	}
	list, err := f.claimable(at, h)
	if err != nil {
		return nil, err
	}

	blocks := map[string]objectstore.Hash{}
	for _, row := range returns {
		fits := row.Position > 0 && row.Position <= uint32(len(list)) && len(list[row.Position-1].Old) == 0
		if !fits {
			return nil, nil
		}
		blocks[string(list[row.Position-1].Key)] = row.Block
	}
	return blocks, nil
}

// claimable returns the changes of a transaction among which its claims count positions.
func (f *Reader) claimable(at Location, h sqlcontract.Header) ([]sqlcontract.RowChange, error) {
	list, err := f.blocks.Changes(at.Block, at.Position)
	if err != nil {
		return nil, err
	}
	byContract, err := tablerow.ByContract(list)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(byContract[h.Contract], tablerow.IsFee), nil
}

// MayMoveRows tells whether the facts about a transaction can show a changed key.
func (f *Reader) MayMoveRows(at Location, h sqlcontract.Header) (bool, error) {
	if h.HasRowChanges() {
		return len(claims.Of(h.Extensions).Rows) > 0, nil
	}
	program, err := f.ProgramAt(at, h)
	return program != nil && program.MayMoveRows(), err
}

// runAgain returns the writes of a call, or none if it cannot run.
func (f *Reader) runAgain(at Location, t sqlcontract.Transaction) ([]sqlcontract.RowWrite, error) {
	if f.session == nil {
		return nil, nil
	}
	rerun, err := f.RerunAt(at)
	if err != nil {
		return nil, err
	}
	return rerun.Run(t)
}

// RerunAt returns the session's Rerun with the rows that a transaction has found. The position may be that after the block's last one.
func (f *Reader) RerunAt(at Location) (*sqlcontract.Rerun, error) {
	rerun, err := f.session.Rerun()
	if err != nil {
		return nil, err
	}
	if f.reached.Block != at.Block || f.reached.Position > at.Position {
		block, err := f.blockToRun(at.Block)
		if err != nil {
			return nil, err
		}
		rerun.Begin(block)
		f.reached = Location{Block: at.Block}
	}

	for ; f.reached.Position < at.Position; f.reached.Position++ {
		changes, err := f.blocks.Changes(at.Block, f.reached.Position)
		if err != nil {
			return nil, err
		}
		if err := rerun.Pass(changes); err != nil {
			return nil, err
		}
	}
	return rerun, nil
}

// blockToRun returns what the calls of a stored block could see of it.
func (f *Reader) blockToRun(id objectstore.Hash) (sqlcontract.Block, error) {
	b, err := f.history.Read(id)
	if err != nil {
		return sqlcontract.Block{}, err
	}
	parent, err := f.history.Read(b.Parents[0])
	if err != nil {
		return sqlcontract.Block{}, err
	}
	return sqlcontract.Block{
		Parent: parent.State, Branch: b.Branch, Number: uint64(b.Number), Time: b.Time, Engine: b.Engine, Merge: !b.MergeRecord.IsZero(),
		Team: sqlcontract.AllAdmins,
	}, nil
}

// OnlyFollows tells whether only triggers and cascades have written under a key, and have deleted no row.
func OnlyFollows(change *Change, key []byte) bool {
	follows := func(row *Row) bool { return row == nil || row.To != nil && row.IsIndirect() }
	before, after := change.Before(key), change.After(key)
	return cmp.Or(before, after) != nil && follows(before) && follows(after)
}

// OfLast returns the change of the transaction that has run last, or nil if its change list tells all.
func OfLast(s *sqlcontract.Session) *Change {
	if log := s.LastWrites(); log != nil {
		return FromLog(log)
	}
	return nil
}

// WritersOf is facts.Row.Cells for a row that may be nil.
func WritersOf(row *Row, t *sqlcontract.Table) ([]Writers, error) {
	if row == nil {
		return make([]Writers, len(t.Values)), nil
	}
	return row.Cells(t)
}
