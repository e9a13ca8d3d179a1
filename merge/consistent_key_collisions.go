package merge

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Main and a branch each insert a customer, and both get the number 7 from an identity column. These are two customers, so a merge by cell
// must not mix their cells, and reports a conflict about the whole row. This file detects that. It also refuses a choice that would hand
// the orders of the dropped customer to the one that is kept.

// collides tells whether both sides have inserted a row under the same key of an identity column, by different transactions. No
// rule may join such rows, even if they are equal. special is as in mergeRow.
func collides(r Row, special func(column int) Kind) bool {
	return r.Base == nil && r.Unknown == nil && r.Ours != nil && r.Theirs != nil && sqlcontract.HasIdentityKey(r.Table) &&
		(special == nil || rowMark(r.Theirs, special) == "")
}

// checkCollisions refuses a plan whose choices keep one of two rows with the same generated key, although other rows refer to the one
// that is dropped: they would refer to the kept row.
func (p *Plan) checkCollisions(s *sqlcontract.Session) error {
	settled := map[string][]Row{} // by contract
	for _, r := range p.Rows {
		if r.collided && len(r.Conflicts) == 0 {
			settled[r.Contract] = append(settled[r.Contract], r)
		}
	}
	for _, contract := range slices.Sorted(maps.Keys(settled)) {
		ours, err := p.referredBy(s, contract, func(r Row) []any { return r.Ours })
		if err != nil {
			return err
		}
		theirs, err := p.referredBy(s, contract, func(r Row) []any { return r.Theirs })
		if err != nil {
			return err
		}
		for _, r := range settled[contract] {
			byOurs, byTheirs := ours[string(r.Key)], theirs[string(r.Key)]
			if byOurs && byTheirs || byOurs && !tablerow.Same(r.Merged, r.Ours) || byTheirs && !tablerow.Same(r.Merged, r.Theirs) {
				_, key, err := tablerow.SplitKey(r.Key)
				if err != nil {
					return err
				}
				return fault.New(fault.KeyCollision, collisionAdvice(r),
					"each branch has its own row of %s.%s with the key %s, and other rows refer to the one that would be dropped", contract, r.Table.Name, tablerow.KeyText(key))
			}
		}
	}
	return nil
}

// collisionAdvice says how to merge two rows with one key, if the rows that refer to them rule out a choice between them.
func collisionAdvice(r Row) string {
	if r.isPlain {
		return "Keep both rows, each with those that refer to it: aergo resolve --both. Then delete the one that you do not want."
	}
	return "On one of the branches, give the row another key, and change the rows that refer to it. Then merge again."
}

// referredBy returns the state keys to which the rows refer that one side has written in a contract.
func (p *Plan) referredBy(s *sqlcontract.Session, contract string, side func(Row) []any) (map[string]bool, error) {
	versions, err := s.Versions(contract)
	if err != nil {
		return nil, err
	}
	keys := map[string]bool{}
	var refs sqlcontract.References
	for _, r := range p.Rows {
		if r.Contract != contract || r.Merged == nil {
			continue
		}
		cells := side(r)
		isWritten := cells != nil && !tablerow.Same(cells, r.Base)
		isDropped := r.collided && !tablerow.Same(cells, r.Merged) // the other side's row has kept the key
		if !isWritten || isDropped {
			continue
		}

		value, err := (&tablerow.Layout{Table: r.Table}).Value(cells)
		if err != nil {
			return nil, err
		}
		refers, err := refs.Of(versions, sqlcontract.Header{Contract: contract}, nil, []sqlcontract.RowChange{{Key: r.Key, New: value}})
		if err != nil {
			return nil, err
		}
		for key := range refers {
			keys[key] = keys[key] || key != string(r.Key)
		}
	}
	return keys, nil
}
