package change

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A row keeps its identity when a call changes its key, or a MIGRATION moves it to another table. The history shows that only as a
// deletion and an insertion in one transaction, with mostly the same values.

// A write is a change of a row, with its transaction and that transaction's other changes.
type write struct {
	sqlcontract.RowChange
	block objectstore.Hash
	tx    ledger.Body
	all   []sqlcontract.RowChange
}

// repeatsValues reports whether the arguments of the transaction have the old and the new value of the row.
func (w write) repeatsValues() bool {
	signsRows := w.tx.Header.Kind == sqlcontract.KindPatch || w.tx.Args[sqlcontract.RowsArg] != nil
	return signsRows && len(w.tx.Args) > 0
}

// writesOf returns all changes of a state key, on all branches.
func (e *eraser) writesOf(key []byte) ([]write, error) {
	if list, ok := e.writes[string(key)]; ok {
		return list, nil
	}
	blocks, err := branch.ChangedAnywhere(e.r.Store(), key)
	var list []write
	for i := 0; i < len(blocks) && err == nil; i++ {
		err = e.changes(blocks[i], func(w write) {
			if bytes.Equal(w.Key, key) {
				list = append(list, w)
			}
		})
	}
	e.writes[string(key)] = list
	return list, err
}

// followRows erases the rows that have had a key. Another branch may have given the key to somebody else. So if the current branch has
// had such a row, the rows that only others have are erased only if they share a distinctive value with it.
func (e *eraser) followRows(writes []write) error {
	head, err := e.r.Resolve("")
	if err != nil {
		return err
	}
	var own, foreign []write
	for _, w := range writes {
		if ours, err := e.r.History().IsAncestor(w.block, head); err != nil {
			return err
		} else if ours {
			own = append(own, w)
		} else {
			foreign = append(foreign, w)
		}
	}
	var texts []string
	for i, w := range slices.Concat(own, foreign) {
		if i == len(own) {
			texts, _ = e.erasedTexts()
		}
		if e.erases(w.Key, w.Old) || e.erases(w.Key, w.New) || i >= len(own) && len(own) > 0 && !sharesText(w.New, texts) {
			continue
		}
		e.rows++
		if err := errors.Join(e.follow(w.Key, w.Old), e.follow(w.Key, w.New)); err != nil {
			return err
		}
	}
	for _, w := range foreign {
		if len(w.Old) == 0 && !e.erases(w.Key, w.New) && !slices.Contains(e.spared, w.tx.Id) {
			e.spared = append(e.spared, w.tx.Id)
		}
	}
	return nil
}

// sharesText tells whether the value of a row has a distinctive one of the texts, which are sorted and in lower case.
func sharesText(value []byte, texts []string) bool {
	cells, _ := wire.DecodeRow(value) // a deleted or erased row has none
	return slices.ContainsFunc(cells, func(cell any) bool {
		text := strings.ToLower(sqlvalue.CellText(cell))
		_, found := slices.BinarySearch(texts, text)
		return found && distinctive(text)
	})
}

// follow erases a value of a row, and all that the same row had before and afterwards, under whichever key.
func (e *eraser) follow(key, value []byte) error {
	type version struct{ key, value []byte }
	for todo := []version{{key, value}}; len(todo) > 0; todo = todo[1:] {
		key, value := todo[0].key, todo[0].value
		if len(value) == 0 || e.erases(key, value) {
			continue
		}
		e.erase(key, value)
		writes, err := e.writesOf(key)
		if err != nil {
			return err
		}
		for _, w := range writes {
			if !sqlcontract.SameValue(w.Old, value) && !sqlcontract.SameValue(w.New, value) {
				continue
			}
			todo = append(todo, version{key, w.Old}, version{key, w.New})
			if other, ok := w.counterpart(); ok {
				todo = append(todo, version{other.Key, other.Old}, version{other.Key, other.New})
			}
		}
	}
	return nil
}

// counterpart returns the insertion that continues a deleted row, or the deletion that an inserted row continues. That is the one row that
// is most like it, if the two share more than half of their values or, in a deploy, their primary key.
func (w write) counterpart() (best sqlcontract.RowChange, ok bool) {
	if len(w.Old) > 0 && len(w.New) > 0 {
		return best, false
	}
	key, cells := contentOf(w.RowChange)
	most := 0
	for _, c := range w.all {
		if (len(c.Old) == 0) != (len(w.New) == 0) || (len(c.New) == 0) != (len(w.Old) == 0) || c.Derived() {
			continue
		}
		otherKey, others := contentOf(c)
		shared := 0
		for _, cell := range cells {
			if slices.ContainsFunc(others, func(other any) bool { return sqlcontract.SameCell(cell, other) }) {
				shared++
			}
		}
		sameKey := w.tx.Header.Kind == sqlcontract.KindDeploy && slices.EqualFunc(key, otherKey, sqlcontract.SameCell) && shared > 0
		if !sameKey && 2*shared <= min(len(cells), len(others)) {
			continue
		}
		if shared *= 2; sameKey {
			shared++
		}
		if shared >= most {
			best, ok, most = c, shared > most, shared
		}
	}
	return best, ok
}

// contentOf returns the primary key of an inserted or deleted row, and its values that are not NULL. An erased row has none.
func contentOf(c sqlcontract.RowChange) (key, cells []any) {
	_, _, key, _ = sqlcontract.RowKey(c.Key) // the block was verified
	cells, _ = wire.DecodeRow(slices.Concat(c.Old, c.New))
	return key, slices.DeleteFunc(cells, func(cell any) bool { return cell == nil })
}

// addWriters erases the transactions that wrote an erased value. One that only deleted the row keeps its arguments unless they have a
// value of the row, so that the deletion can be merged. mentions has the transactions with such a value.
func (e *eraser) addWriters(mentions map[objectstore.Hash]bool) {
	for _, writes := range e.writes {
		var spared []ledger.Body
		found := false
		for _, w := range writes {
			switch {
			case !e.erases(w.Key, w.Old) && !e.erases(w.Key, w.New):
			case (len(w.New) == 0 || w.tx.Header.Kind == sqlcontract.KindDeploy) && !mentions[w.tx.Id] && w.tx.Args[sqlcontract.RowsArg] == nil: // signed rows have their old values
				spared = append(spared, w.tx)
			default:
				e.transactions[w.tx.Id], found = true, true
			}
		}
		// A replica finds the values of a row through an erased transaction that has changed it. A call is a smaller loss than a deploy.
		if i := slices.IndexFunc(spared, func(t ledger.Body) bool { return t.Header.Kind != sqlcontract.KindDeploy }); !found && len(spared) > 0 {
			e.transactions[spared[max(i, 0)].Id] = true
		}
	}
}
