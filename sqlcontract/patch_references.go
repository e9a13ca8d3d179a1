package sqlcontract

import (
	"bytes"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// references finds touched rows of a table without a parent row. Checking touched rows is enough:
// if a row lost its parent, then the side that removed the parent has removed or changed the row as
// well, or the other side has written it.
func (p *patch) references(db *database, l *statetable.Layout) error {
	if len(p.keysOf(l)) == 0 {
		return nil
	}
	for i, k := range db.parentKeys(l) {
		isOrphan, err := db.prepareOwn("SELECT 1 FROM " + aergosql.Name(l.Name) + " AS child WHERE " + l.WhereKey() + " AND " + k.set + " AND " + k.missing)
		if err != nil {
			return err
		}
		err = p.findOrphans(l, referringCells(l.Table, ir.ForeignKeys(l.Table)[i]), isOrphan)
		if err := errors.Join(err, isOrphan.Finalize()); err != nil {
			return err
		}
	}
	return nil
}

// findOrphans checks one foreign key for the touched rows of a table. Rows that refer to the same parent need one lookup together.
func (p *patch) findOrphans(l *statetable.Layout, referring cellPlaces, isOrphan *sqlite.Stmt) error {
	written := rowsOf(l, p.rows)
	hasParent := map[string]bool{} // by reference
	var keyCells []any
	var reference []byte
	for _, key := range p.keysOf(l) {
		for len(written) > 0 && bytes.Compare(written[0].Key, key) < 0 {
			written = written[1:]
		}
		isWritten := len(written) > 0 && bytes.Equal(written[0].Key, key)
		if isWritten && written[0].New == nil {
			continue
		}

		var err error
		if keyCells, err = wire.DecodeKeyInto(keyCells, key[len(l.Prefix):]); err != nil {
			return err
		}
		knowsReference := isWritten && referring != nil
		if knowsReference {
			if reference, err = referring.appendCells(reference[:0], keyCells, written[0].New); err != nil {
				return err
			}
			if hasParent[string(reference)] {
				continue
			}
		}

		orphan, err := isOrphan.Exists(keyCells...)
		if err != nil {
			return err
		}
		if orphan {
			p.violated(fault.ForeignKeyViolation, l.Name, l, key)
		} else if knowsReference {
			hasParent[string(reference)] = true
		}
	}
	return nil
}

// cellPlaces says where an entry of the state map has the cells of some columns.
type cellPlaces []cellPlace

type cellPlace struct {
	inKey    bool // and not in the value
	position int
}

// referringCells returns the places of the referring columns of a foreign key, or nil if one of them is not stored.
func referringCells(t *Table, k ir.ForeignKey) cellPlaces {
	var places cellPlaces
	for _, name := range k.From {
		column := ir.ColumnIndex(t, name)
		if column < 0 {
			return nil
		}
		inKey := slices.Index(t.Key, column)
		inValue := slices.IndexFunc(ir.Slots(t), func(s ir.Slot) bool { return s.Column == &t.Columns[column] })
		if inKey < 0 && inValue < 0 {
			return nil
		}
		places = append(places, cellPlace{inKey: inKey >= 0, position: max(inKey, inValue)})
	}
	return places
}

// omittedCell stands for a cell that a value leaves out because it has its default. No encoded cell begins with this byte.
const omittedCell = 0xff

// appendCells appends bytes that two rows have in common only if their cells at the places are equal.
func (places cellPlaces) appendCells(dst []byte, keyCells []any, value []byte) (_ []byte, err error) {
	for _, place := range places {
		if place.inKey {
			if dst, err = wire.AppendRow(dst, keyCells[place.position:place.position+1]); err != nil {
				return nil, err
			}
			continue
		}

		cell, err := wire.EncodedCell(value, place.position)
		if err != nil {
			return nil, err
		}
		if cell == nil {
			dst = append(dst, omittedCell)
		}
		dst = append(dst, cell...)
	}
	return dst, nil
}
