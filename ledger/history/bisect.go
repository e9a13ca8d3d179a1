package history

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"sort"
	"sync"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Answer is the result of a query at one state.
type Answer struct {
	Columns []string
	Rows    [][]any
	Refused error // why the query has no answer, for example because a table did not exist yet
}

// Turn is the point in history at which the answer of a query changed.
type Turn struct {
	Good, Bad     branch.Block // the ends of the search
	Same          bool         // the answers at the ends are equal, so nothing was searched
	Before, After Answer       // the answers before and after Call
	Block         branch.Block
	Call          ledger.CallSummary
}

// Bisect finds a call that changed the answer of a query: before the call, the answer equals the answer at the block good, and
// after the call it differs. good is on the line of bad. An empty good means the first block at which the query has an answer,
// preferably one with rows.
//
// The search starts with the stored states. From there it goes backwards and undoes the changes of the contracts that the query
// reads, so no other state has to be computed.
func Bisect(ctx context.Context, r *ledger.Ledger, good, bad, sql string) (Turn, error) {
	if err := r.CheckUnrestricted("bisect"); err != nil {
		return Turn{}, err
	}
	t, err := bisect(ctx, r, good, bad, sql)
	if good != "" || err != nil || t.Same || len(t.Before.Rows) > 0 {
		return t, err
	}
	// This call only added the first rows. A later call that changed them is a better result.
	if later, err := bisect(ctx, r, t.Block.ID.String(), bad, sql); err != nil || !later.Same {
		return later, err
	}
	return t, nil
}

func bisect(ctx context.Context, r *ledger.Ledger, good, bad, sql string) (Turn, error) {
	s := &search{ctx: ctx, r: r, sql: sql}
	var t Turn
	id, err := r.Resolve(bad)
	if err == nil {
		t.Bad, err = r.History().Read(id)
	}
	if err != nil {
		return t, err
	}
	t.After, err = s.ask(r.Engine().Snapshot(t.Bad.State))
	if err == nil {
		err = t.After.Refused
	}
	if err == nil {
		t.Good, err = s.begin(good, t.Bad)
	}
	if err == nil {
		s.first, err = s.ask(r.Engine().Snapshot(t.Good.State))
	}
	t.Before = s.first
	if err != nil || reflect.DeepEqual(s.first, t.After) {
		t.Same = err == nil
		return t, err
	}
	low, high, err := s.stored(t.Good, t.Bad)
	if err != nil {
		return t, err
	}
	steps, err := s.changing(low, high)
	if err != nil {
		return t, err
	}
	if len(steps) == 0 {
		return t, fault.New(fault.InvalidQuery, "Leave out random() and the current time.", "the query gives a different result each time, even for the same rows, so it cannot show at which block the result changed")
	}
	block, after, err := s.narrow(steps, high.ID, r.Engine().Snapshot(high.State))
	if err != nil {
		return t, err
	}
	if id, err = r.History().AtNumber(high.ID, block.number); err != nil {
		return t, err
	}
	if t.Block, err = r.History().Read(id); err != nil {
		return t, err
	}
	var calls []step
	for _, g := range slices.Backward(block.groups) {
		calls = append(calls, step{groups: []sqlcontract.ChangeGroup{g}, read: true})
	}
	call, after, err := s.narrow(calls, id, after)
	if err != nil {
		return t, err
	}
	if t.After, err = s.ask(after); err != nil {
		return t, err
	}
	e, err := r.Entry(t.Block, ledger.Names{}, -1)
	if err == nil {
		t.Call = e.Calls[call.groups[0].Transaction]
	}
	return t, err
}

// search is one run of Bisect.
type search struct {
	ctx      context.Context
	r        *ledger.Ledger
	sql      string
	first    Answer   // the answer at the good end
	prefixes [][]byte // state key prefixes of the contracts that the query reads
}

// step is a block or transaction that may have changed the answer.
type step struct {
	number branch.Number // of a block
	groups []sqlcontract.ChangeGroup
	read   bool // groups has been loaded
}

// ask runs the query on a snapshot.
func (s *search) ask(at sqlcontract.Snapshot) (a Answer, err error) {
	rows, err := at.Query(s.ctx, sqlcontract.Past{State: s.r.StateOf}, s.sql)
	if err == nil {
		defer rows.Close()
		a.Columns = rows.Columns()
		for rows.Next() {
			a.Rows = append(a.Rows, rows.Values())
		}
		err = rows.Err()
	}
	if fault.Is(err, fault.NoSuchEntry) || fault.Is(err, fault.InvalidQuery) { // a table or column that is not there yet
		return Answer{Refused: fault.Of(err)}, nil
	}
	if err == nil && s.prefixes == nil {
		err = s.reading(rows.Contracts())
	}
	return a, err
}

// reading notes which contracts the query reads.
func (s *search) reading(contracts []string) error {
	for _, name := range append([]string{"aergo_contract"}, contracts...) { // a deploy can change the columns and views
		if name == "aergo_seen" || name == "aergo_total" {
			return fault.New(fault.InvalidQuery, "SELECT * FROM txs()", "%s is a list of transactions, and has no history. To read transactions, use txs()", name)
		}
		prefix, err := wire.AppendKey(nil, name)
		if err != nil {
			return err
		}
		s.prefixes = append(s.prefixes, prefix)
	}
	return nil
}

// begin gives the good end of the search.
func (s *search) begin(good string, bad branch.Block) (branch.Block, error) {
	h := s.r.History()
	if good != "" {
		id, err := s.r.Resolve(good)
		if err != nil {
			return branch.Block{}, err
		}
		if id == bad.ID {
			return branch.Block{}, fault.New(fault.NoSuchObject, "Choose an earlier block as the good one: aergo log --first-parent", "the good and the bad revision are the same block, %s, so there are no blocks between them to search", id.Short())
		}
		if ok, err := h.OnLine(id, bad.ID); err != nil || !ok {
			if err == nil {
				err = fault.New(fault.NoSuchObject, "To see the first-parent history: aergo log --first-parent", "revision %s is not before block %s on its branch", good, bad.ID.Short())
			}
			return branch.Block{}, err
		}
		return h.Read(id)
	}
	// The query can have its first answer at the first block that is here, or at a deploy.
	oldest, shallow, err := s.r.Since(bad)
	if err == nil && !shallow {
		var id objectstore.Hash
		if id, err = h.AtNumber(bad.ID, 0); err == nil {
			oldest, err = h.Read(id)
		}
	}
	if err != nil {
		return branch.Block{}, err
	}
	key, err := wire.AppendKey(nil, "aergo_contract", "current")
	if err != nil {
		return branch.Block{}, err
	}
	var deploys []branch.Block
	err = h.Changed(s.r.Store().ScanIndex, bad.ID, key, true, func(b branch.Block) (bool, error) {
		deploys = append(deploys, b)
		return true, s.ctx.Err()
	})
	if err != nil {
		return branch.Block{}, err
	}
	for _, b := range slices.Backward(append(deploys, oldest)) {
		if a, err := s.ask(s.r.Engine().Snapshot(b.State)); err == nil && a.Refused == nil {
			return b, nil
		} else if err != nil && !fault.Is(err, branch.ShallowCode) {
			return branch.Block{}, err
		}
	}
	return bad, nil
}

// stored narrows the range from low to high by a binary search over the stored states.
func (s *search) stored(low, high branch.Block) (branch.Block, branch.Block, error) {
	h := s.r.History()
	var between []branch.Block
	err := s.r.States().Stored(func(id objectstore.Hash) error {
		if ok, err := h.OnLine(id, high.ID); err != nil || !ok {
			return nil // a block that is gone, or of another branch
		}
		b, err := h.Read(id)
		if b.Number > low.Number && b.Number < high.Number {
			between = append(between, b)
		}
		return err
	})
	slices.SortFunc(between, func(a, b branch.Block) int { return int(a.Number) - int(b.Number) })
	n := sort.Search(len(between), func(i int) bool {
		if err != nil {
			return true
		}
		var a Answer
		a, err = s.ask(s.r.Engine().Snapshot(between[i].State))
		return !reflect.DeepEqual(a, s.first)
	})
	if n > 0 {
		low = between[n-1]
	}
	if n < len(between) {
		high = between[n]
	}
	return low, high, err
}

// changing returns the blocks after low, up to high, that may have changed the query's input, newest first.
func (s *search) changing(low, high branch.Block) (steps []step, err error) {
	var numbers []branch.Number
	for _, prefix := range s.prefixes {
		list, err := branch.ChangedNumbers(s.r.Store().ScanIndex, prefix)
		if err != nil {
			return nil, err
		}
		numbers = append(numbers, list...)
	}
	slices.Sort(numbers)
	for _, n := range slices.Backward(slices.Compact(numbers)) {
		if n > low.Number && n <= high.Number {
			steps = append(steps, step{number: n})
		}
	}
	return steps, nil
}

// narrow finds a step before which the answer equals s.first and after which it differs. steps are newest first, and state is
// the state after all of them. narrow also returns the state after the step that it found.
func (s *search) narrow(steps []step, head objectstore.Hash, state sqlcontract.Snapshot) (step, sqlcontract.Snapshot, error) {
	for len(steps) > 1 {
		newer, older := steps[:len(steps)/2], steps[len(steps)/2:]
		if err := s.read(newer, head); err != nil {
			return step{}, state, err
		}
		var changes []sqlcontract.RowChange
		for _, st := range slices.Backward(newer) {
			for _, g := range st.groups {
				changes = append(changes, g.Rows...)
			}
		}
		earlier, err := state.Before(changes)
		if err != nil {
			return step{}, state, err
		}
		a, err := s.ask(earlier)
		if err != nil {
			return step{}, state, err
		}
		if reflect.DeepEqual(a, s.first) {
			steps = newer
		} else {
			steps, state = older, earlier
		}
	}
	return steps[0], state, s.read(steps, head)
}

// read loads the changes of blocks on the line of head. It uses all processors, because there can be many blocks.
func (s *search) read(steps []step, head objectstore.Hash) error {
	errs := make([]error, runtime.GOMAXPROCS(0))
	var all sync.WaitGroup
	for part := range errs {
		all.Go(func() {
			for i := part; i < len(steps) && errs[part] == nil; i += len(errs) {
				if !steps[i].read {
					steps[i].groups, errs[part] = s.changes(head, steps[i].number)
					steps[i].read = errs[part] == nil
				}
			}
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

// changes returns a block's changes to the contracts that the query reads, by transaction.
func (s *search) changes(head objectstore.Hash, number branch.Number) (groups []sqlcontract.ChangeGroup, err error) {
	if err := s.ctx.Err(); err != nil {
		return nil, err
	}
	id, err := s.r.History().AtNumber(head, number)
	if err != nil {
		return nil, err
	}
	b, err := s.r.History().Read(id)
	if err != nil {
		return nil, err
	}
	leaves, err := s.r.History().Leaves(b, objectstore.KindChangeList)
	if err != nil {
		return nil, fmt.Errorf("block %s: %w", b.ID.Short(), err)
	}
	for _, l := range leaves {
		// A leaf contains its keys verbatim, so a leaf without any of the prefixes need not be decoded.
		if !slices.ContainsFunc(s.prefixes, func(p []byte) bool { return bytes.Contains(l.Data, p) }) {
			continue
		}
		g, err := sqlcontract.DecodeChanges(l)
		if err != nil {
			return nil, fmt.Errorf("block %s: %w", b.ID.Short(), err)
		}
		g.Rows = slices.DeleteFunc(g.Rows, func(row sqlcontract.RowChange) bool {
			return !slices.ContainsFunc(s.prefixes, func(p []byte) bool { return bytes.HasPrefix(row.Key, p) })
		})
		if last := len(groups) - 1; last >= 0 && groups[last].Transaction == g.Transaction {
			groups[last].Rows = append(groups[last].Rows, g.Rows...)
		} else if len(g.Rows) > 0 {
			groups = append(groups, g)
		}
	}
	return groups, nil
}
