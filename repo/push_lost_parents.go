package repo

import (
	"bytes"
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A restored server may give the key of a lost row to another one. Waiting work that refers to the lost row would then succeed, and
// attach its own rows to that other one.

// checkRefersToNone runs steps on a dropped head, and fails if one of them refers to a row with a retaken key.
func (r *Repository) checkRefersToNone(
	ctx context.Context, rec branch.Record, dropped objectstore.Hash, steps []request.Step, retaken map[string]bool,
) error {
	if len(retaken) == 0 {
		return nil
	}
	blocks := r.newProvisionalBlocks()
	defer blocks.release()

	rows := lostRows{blocks: &blocks, isGone: retaken}
	return blocks.eachStep(ctx, rec, dropped, steps, func(step request.Step, last branch.Block, changes []sqlcontract.RowChange) error {
		refers, err := rows.areReferredBy(step, last, changes)
		if refers {
			return lostChangeError(rec.Name, step.ID)
		}
		return err
	})
}

// misdirectedSteps returns the lost steps that change or refer to a lost row which cannot come back, as when a newer row has its key.
func (r *Repository) misdirectedSteps(ctx context.Context, rec branch.Record, lost draftedWork) (map[objectstore.Hash]bool, error) {
	effects, err := r.effectsOn(ctx, rec, lost.onto, lost.steps)
	if err != nil {
		return nil, err
	}
	head, err := r.ledger.History().Read(lost.onto)
	if err != nil {
		return nil, err
	}
	present := prolly.Load(r.ledger.Nodes(), head.State)

	blocks := r.newProvisionalBlocks()
	defer blocks.release()
	rows := lostRows{blocks: &blocks, isGone: map[string]bool{}}
	isMisdirected := map[objectstore.Hash]bool{}
	err = blocks.eachStep(ctx, rec, lost.base, lost.steps, func(step request.Step, last branch.Block, changes []sqlcontract.RowChange) error {
		first, err := sqlcontract.DecodeHeader(step.Transactions[0].Data)
		if err != nil || first.Kind == sqlcontract.KindDeploy { // a migration converts the rows that it finds
			return err
		}
		refers, err := rows.areReferredBy(step, last, changes)
		if err != nil {
			return err
		}
		isMisdirected[step.ID] = refers || slices.ContainsFunc(changes, rows.isChangedBy)
		arrives := !isMisdirected[step.ID] && len(sqlcontract.WithoutDerived(effects[step.ID])) > 0
		if arrives {
			return nil
		}
		return rows.noteGone(present, changes)
	})
	return isMisdirected, err
}

// lostRows are those that cannot come back.
type lostRows struct {
	blocks     *provisionalBlocks
	isGone     map[string]bool // by state key
	references sqlcontract.References
}

func (l *lostRows) isChangedBy(c sqlcontract.RowChange) bool { return l.isGone[string(c.Key)] }

// noteGone adds the rows that some changes insert, unless a state has them.
func (l *lostRows) noteGone(state *prolly.Map, changes []sqlcontract.RowChange) error {
	for _, c := range sqlcontract.WithoutDerived(changes) {
		if len(c.Old) > 0 {
			continue
		}
		value, _, err := state.Get(c.Key)
		if err != nil {
			return err
		}
		if !bytes.Equal(value, c.New) {
			l.isGone[string(c.Key)] = true
		}
	}
	return nil
}

// areReferredBy reports whether a step refers to one of the rows. It has made some changes, and ends in the block last.
func (l *lostRows) areReferredBy(step request.Step, last branch.Block, changes []sqlcontract.RowChange) (bool, error) {
	if len(l.isGone) == 0 || len(changes) == 0 {
		return false, nil
	}
	isChecked := map[string]bool{} // by contract
	for _, t := range step.Transactions {
		h, args, err := t.Read()
		if err != nil {
			return false, err
		}
		if h.Kind != sqlcontract.KindCall || isChecked[h.Contract] {
			continue
		}
		isChecked[h.Contract] = true
		versions, err := l.blocks.r.ledger.Engine().VersionsAt(last.State, h.Contract, nil)
		if err != nil {
			return false, err
		}
		rows, err := l.references.Of(versions, h, args, changes)
		if err != nil {
			return false, err
		}
		for key, isReferred := range rows {
			if isReferred && l.isGone[key] {
				return true, nil
			}
		}
	}
	return false, nil
}
