package audit

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// parted checks the record of a merge that was made in parts. The source of the part must be on the
// line of the block that the user wanted to merge. No transaction may be excluded for lack of room
// if the next part has room for it.
func (v *run) parted(b branch.Block, rec branch.MergeRecord) error {
	if !rec.Asked.IsZero() {
		if on, err := v.history.OnLine(rec.Source, rec.Asked); err != nil {
			return fmt.Errorf("the block that the user asked to merge: %w", err)
		} else if !on {
			return fmt.Errorf("its merge record says that the user asked to merge block %s, but the source of this merge is not in the first-parent history of that block", rec.Asked.Short())
		}
	}
	if !slices.ContainsFunc(rec.Verdicts, func(x branch.Verdict) bool { return x.Reason == fullReason }) {
		return nil
	}
	source, err := v.history.Read(rec.Source)
	if err != nil || len(source.Parents) == 0 {
		return err
	}
	one, err := v.history.IsAncestor(source.Parents[0], b.Parents[0])
	if err == nil && !one {
		err = errors.New("it excludes transactions because the block was full, although it merges more than one block of the source")
	}
	return err
}

// fullReason is the reason AG0423 in a verdict: the block had no room for the transaction.
const fullReason = 423

// mergeAgain computes a consistent merge again in a session on the target's
// state, with the choices that the block's patch holds.
func (v *run) mergeAgain(part *ledger.Part, s *sqlcontract.Session, b branch.Block, parent branch.Header, state dd.State, m *merged, txs []sqlcontract.VerifiedTransaction) (*sqlcontract.Sealed, error) {
	patch := txs[len(txs)-1]
	if patch.Arguments() == nil {
		return nil, prolly.ErrErased
	}
	choices, err := merge.ChoicesOf(patch.Arguments())
	if err != nil {
		return nil, err
	}
	rec, err := v.r.BranchByID(b.Branch)
	if err != nil {
		return nil, err
	}
	in := v.r.MergeInput(state, rec, m.Source, b.Parents[0])
	in.Past, in.Verifier = v.pastOf(b.Parents[0], state), part.Verifier
	in.Compact = true
	plan, err := merge.Consistent(v.ctx, in, s, choices)
	if err != nil {
		return nil, err
	}
	if len(plan.Unused) > 0 {
		return nil, fmt.Errorf("%d choices in its patch match no conflict", len(plan.Unused))
	}
	if plan.Open > 0 {
		return nil, fmt.Errorf("it does not settle %d conflicts", plan.Open)
	}
	if !slices.EqualFunc(plan.Outcomes, m.Verdicts, func(o merge.Outcome, was branch.Verdict) bool { return o.Verdict == was }) {
		return nil, errors.New("merging again gives verdicts that differ from the merge record")
	}
	plan.AllowEmpty = s.MergesSchemas() && !slices.Contains(plan.Bases, in.Source) // it joins two histories
	violations, err := plan.Write(in, s, patch)
	if err == nil && plan.Nothing {
		err = errors.New("it is a merge without changes")
	}
	if err != nil {
		return nil, err
	}
	if len(violations) > 0 {
		return nil, fmt.Errorf("the merged rows break a rule of a contract (%s %s, contract %s)", violations[0].Code, violations[0].Text, violations[0].Contract)
	}
	return s.Seal()
}

// patches checks the patch and the reverts of a block without computing a merge again. Only a merge
// by cell may have a patch, as its last transaction. The account that decides about the merge must
// have signed the patch for this branch, and must have the right to make its choices.
func (v *run) patches(b branch.Block, parent branch.Header, state dd.State, m *merged, txs []ledger.Body, receipts []sqlcontract.Receipt) error {
	byCells, by := m != nil && m.Kind == branch.Consistent, b.Producer
	if byCells {
		var err error
		if by, err = AskedBy(state, b.Header, m.MergeRecord); err != nil {
			return err
		}
	}
	for i, t := range txs {
		last := byCells && i == len(txs)-1
		if t.Header.IsRevert() && !byCells {
			if receipts[i].Status != sqlcontract.StatusOK {
				continue
			}
			if err := v.reverted(b, parent, state, i, t); err != nil {
				return fmt.Errorf("transaction %s, a revert: %w", t.Id.Short(), err)
			}
			continue
		}
		switch is := t.Header.Kind == sqlcontract.KindPatch; {
		case is && last && (t.Header.Contract != ledger.PatchContract || t.Header.Account != by):
			return fmt.Errorf("the patch of the merge is not signed by %s, who decides about the merge", by)
		case is && last && string(t.Header.Branch) != string(b.Branch[:]):
			return errors.New("the patch of the merge was signed for another branch") // other transactions of a merge may be signed for another branch
		case is && last && (len(m.Request) > 0 || len(t.Header.Merge) > 0) && !bytes.Equal(t.Raw.Data, m.Request):
			return errors.New("the patch of the merge is not the request in the merge record")
		case last && !is:
			return errors.New("its last transaction is not the patch of the merge")
		case is && !last && (m == nil || m.Kind != branch.Automatic || m.Verdicts[i].Code != branch.Excluded):
			return fmt.Errorf("transaction %s is a patch, which is allowed only as the last transaction of its own merge", t.Id.Short())
		case last && t.Args != nil:
			choices, err := merge.ChoicesOf(t.Args)
			if err != nil {
				return err
			}
			if err := MayChooseUnder(v.r.Engine().Under(ledger.TeamOf(state)), prolly.Load(v.r.Nodes(), parent.State).Get, by, choices); err != nil {
				return err
			}
			return v.seen(b, state, m, choices)
		}
	}
	return nil
}

// seen checks that the choices of a requested merge replace only values that the requester has seen. It skips rows that were
// erased or are older than a shallow copy; a full verification of such a copy is incomplete anyway.
func (v *run) seen(b branch.Block, state dd.State, m *merged, choices []merge.Choice) error {
	if len(m.Request) == 0 {
		return nil
	}
	asked, err := request.VerifyMerging(state, m.Request, m.RequestSeal)
	if err != nil {
		return err
	}
	stale, err := StaleChoices(v.r, v.history, asked.Target, b.Parents[0], choices)
	if len(stale) > 0 {
		return fmt.Errorf("a choice replaces a value that %s has not seen: the choices were made for block %s", asked.Account, asked.Target.Short())
	}
	if errors.Is(err, prolly.ErrErased) || fault.Is(err, branch.ShallowCode) {
		return nil
	}
	return err
}

// StaleChoices returns the choices for cells that differ between the blocks seen and head, or all choices if seen is no
// ancestor of head. The account that chose did not see the new value, so the merge must not overwrite it. A row that cannot be
// read gives an error, but does not hide the other choices.
func StaleChoices(l *ledger.Ledger, history *branch.History, seen, head objectstore.Hash, choices []merge.Choice) (stale []merge.Choice, err error) {
	if len(choices) == 0 || seen == head {
		return nil, nil
	}
	if before, err := history.IsAncestor(seen, head); err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return nil, err
	} else if !before {
		return choices, nil
	}
	then, err1 := history.Read(seen)
	now, err2 := history.Read(head)
	if err := cmp.Or(err1, err2); err != nil {
		return nil, err
	}
	if err := l.States().Need(then); err != nil {
		return nil, err
	}
	for _, c := range choices {
		was, err1 := cellsOf(l, then.State, c)
		is, err2 := cellsOf(l, now.State, c)
		if err = cmp.Or(err, err1, err2); err1 == nil && err2 == nil && !reflect.DeepEqual(was, is) {
			stale = append(stale, c)
		}
	}
	return stale, err
}

// cellsOf returns the cell of a choice in a state, or all cells of its row but the key.
func cellsOf(l *ledger.Ledger, state objectstore.Hash, c merge.Choice) ([]any, error) {
	rows := prolly.Load(l.Nodes(), state)
	row, ok, err := rows.Get(c.Key)
	if err != nil || !ok {
		return nil, err
	}
	contract, name, _, err := sqlcontract.RowKey(c.Key)
	if err != nil {
		return nil, err
	}
	k, err := l.Engine().ContractIn(rows.Get, contract)
	if err != nil {
		return nil, err
	}
	table := k.TableStoredAs(name)
	if table == nil {
		return []any{row}, nil
	}
	cells, err := ledger.Cells(table, nil, row)
	if c.Column == "" || err != nil {
		return cells, err
	}
	i := slices.IndexFunc(table.Values, func(v int) bool { return table.Columns[v].Name == c.Column })
	if i < 0 || i >= len(cells) {
		return nil, nil
	}
	return cells[i : i+1], nil
}

// judgedAlike checks that a merge or cherry-pick excluded exactly the transactions that were
// erased. Only the directory block of the merge decides what is erased.
func judgedAlike(state dd.State, verdicts []branch.Verdict) error {
	for _, x := range verdicts {
		erased, err := state.Erased(x.Transaction)
		if err != nil {
			return err
		}
		if excluded := x.Code == branch.Excluded; erased && !excluded || !erased && excluded && x.Reason == erasedReason {
			return fmt.Errorf("its merge record and its directory block contradict each other about whether transaction %s was erased", x.Transaction.Short())
		}
	}
	return nil
}

// erasedReason is the reason AG0435 in a verdict: the transaction was excluded because it was
// erased.
const erasedReason = 435

// merged is a verified merge record with the candidates of the merge.
type merged struct {
	branch.MergeRecord
	candidates []merge.Candidate
}

// record checks the merge record of a block without executing anything: the source, the merge
// bases, and that each verdict is for a candidate of the source and agrees with a receipt, in the
// same order.
func (v *run) record(b branch.Block, txs []ledger.Body, receipts []sqlcontract.Receipt) (*merged, error) {
	rec, err := branch.ReadMergeRecord(v.r.Store(), b.MergeRecord)
	if err != nil {
		return nil, err
	}
	if err := rec.CheckHeader(b.Header); err != nil {
		return nil, err
	}
	patches := 0
	switch rec.Kind {
	case branch.Picked:
		return &merged{MergeRecord: rec}, v.picked(b, rec, txs, receipts)
	case branch.Automatic:
	case branch.Consistent:
		patches = 1
	default:
		return nil, fmt.Errorf("engine %[2]d does not have merges of the kind %[1]s", rec.Kind, b.Engine)
	}
	bases, err := v.history.MergeBases(b.Parents[0], b.Parents[1])
	if err != nil {
		return nil, err
	}
	if !slices.Equal(bases, rec.Bases) {
		return nil, fmt.Errorf("its merge record names other merge bases than the history has")
	}
	if len(rec.Verdicts)+patches != len(receipts) {
		return nil, fmt.Errorf("its merge record has %d verdicts for %d transactions", len(rec.Verdicts), len(receipts))
	}
	// A part of a merge may be empty if the next part continues it. On engine 2 a merge may also just join two histories.
	if len(receipts) == 0 && rec.Asked.IsZero() && (b.Engine < 2 || slices.Equal(bases, b.Parents[1:])) {
		return nil, errors.New("it is a merge without changes")
	}
	m := &merged{MergeRecord: rec}
	if m.candidates, err = merge.Candidates(v.history, rec.Source, b.Parents[0]); err != nil {
		return nil, err
	}
	if rec.Kind == branch.Consistent {
		m.candidates = merge.System(m.candidates)
	}
	if err := v.parted(b, rec); err != nil {
		return nil, err
	}
	next := 0
	for i, verdict := range rec.Verdicts {
		if !agrees(verdict, receipts[i]) {
			return nil, fmt.Errorf("verdict %d of the merge record contradicts receipt %d", i, i)
		}
		for next < len(m.candidates) && m.candidates[next].Transaction.ID() != verdict.Transaction {
			next++ // skip candidates that the target already had
		}
		if next == len(m.candidates) || m.candidates[next].Block != verdict.Block {
			return nil, fmt.Errorf("its merge record has a verdict about transaction %s, which the source does not have in this place", verdict.Transaction.Short())
		}
		next++
	}
	return m, nil
}
