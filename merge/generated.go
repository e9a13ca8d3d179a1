package merge

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A transaction generates the same keys wherever it runs. Two things can still give a key to another row than the one whose key a
// caller was told. A replayed call can insert other rows, so that its keys shift among them. And two branches can draw the same key.

// generatedRows selects the rows that a call has inserted under generated keys, for its basis. It selects none if the call's seed is
// not known yet, because the signed call will generate other keys.
func generatedRows(versions []sqlcontract.ContractVersion, reserved sqlcontract.Reservation, args map[string]any, written []sqlcontract.RowChange) (list []sqlcontract.NewRow, err error) {
	if reserved.Seed.IsZero() || !sqlcontract.MayGenerateKeys(versions) {
		return nil, nil
	}
	texts := map[string]bool{}
	for _, v := range args {
		if text, ok := v.(string); ok {
			texts[text] = true
		}
	}
	last, from, count := "", 0, 0
	for _, c := range written { // they are in key order, so those of a table are together
		if len(c.Old) > 0 || len(c.New) == 0 || c.Derived() {
			continue
		}
		table, _, err := tablerow.SplitKey(c.Key)
		if err != nil {
			return nil, err
		}
		if table != last {
			setCounts(list[from:], count)
			last, from, count = table, len(list), 0
		}
		if is, err := sqlcontract.KeyIsGenerated(reserved, versions, c.Key, func(text string) bool { return texts[text] }); err != nil {
			return nil, err
		} else if is {
			list = append(list, sqlcontract.NewRow{Key: c.Key, Index: count, Value: crc32.ChecksumIEEE(c.New)})
		}
		count++
	}
	setCounts(list[from:], count)
	return list, nil
}

// drewKey tells whether an insertion has taken a number of its key from an identity column. Another row with that key is then never
// the row that a later call means, however the call has found the key.
func drewKey(versions []sqlcontract.ContractVersion, in insertion) (bool, error) {
	if !sqlcontract.MayGenerateKeys(versions) {
		return false, nil
	}
	h, err := sqlcontract.DecodeHeader(in.call.Data)
	if err != nil || h.Kind != sqlcontract.KindCall {
		return false, err
	}
	reserved, err := h.Reservation()
	if err != nil {
		return false, err
	}
	return sqlcontract.KeyIsGenerated(reserved, versions, in.row.Key, func(string) bool { return true })
}

func setCounts(rows []sqlcontract.NewRow, count int) {
	for i := range rows {
		rows[i].Count = count
	}
}

// shiftedKey names a generated key that a call gives to another of its rows than when it was made, or returns "". A row is taken
// for another one if its values differ, and the call also inserts another number of rows or has these values under another key.
func shiftedKey(c *checkedCall, written []sqlcontract.RowChange) (string, error) {
	if !slices.ContainsFunc(c.basis.Rows, func(r sqlcontract.NewRow) bool { return r.By.IsZero() }) {
		return "", nil
	}
	reserved, err := c.Header().Reservation()
	if err != nil {
		return "", err
	}
	now, err := generatedRows(c.versions, reserved, c.Arguments(), written)
	if len(now) == 0 {
		return "", err
	}
	type content struct {
		table string
		value uint32
	}
	byKey, byValue := map[string]sqlcontract.NewRow{}, map[content][]any{}
	for _, row := range now {
		table, key, err := tablerow.SplitKey(row.Key)
		if err != nil {
			return "", err
		}
		byKey[string(row.Key)], byValue[content{table, row.Value}] = row, key
	}
	for _, was := range c.basis.Rows {
		is, inserted := byKey[string(was.Key)]
		if !was.By.IsZero() || inserted && is.Value == was.Value {
			continue
		}
		table, key, err := tablerow.SplitKey(was.Key)
		if err != nil {
			return "", err
		}
		if other, moved := byValue[content{table, was.Value}]; moved {
			return fmt.Sprintf("it gave a row of %s the key %s, but here it would give that row the key %s", table, tablerow.KeyText(key), tablerow.KeyText(other)), nil
		}
		if inserted && is.Count != was.Count {
			return fmt.Sprintf("it inserts another number of rows into %s here, and would give the key %s to another row", table, tablerow.KeyText(key)), nil
		}
	}
	return "", nil
}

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
		if r.Contract != contract || r.Merged == nil || side(r) == nil || tablerow.Same(side(r), r.Base) || r.collided && !tablerow.Same(side(r), r.Merged) {
			continue
		}
		value, err := (&tablerow.Layout{Table: r.Table}).Value(side(r))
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
