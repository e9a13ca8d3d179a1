package merge

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A deploy that adds a column with generated values gives the first value to the first row, and so on. On the branch, Bob gets the member
// number 2. If main has a new row before that one, the replayed deploy gives that number to somebody else, and later calls for member 2 reach
// the wrong person. This file is the guard's check for that.

// runDeploy runs a deploy from a position of a block. It fails if a generated value would pass to another row.
func (g *Guard) runDeploy(s *sqlcontract.Session, t sqlcontract.VerifiedTransaction, block objectstore.Hash, position int) (sqlcontract.Receipt, error) {
	name := t.Header().Contract
	before, _, _, err := s.Contract(name)
	if fault.Is(err, fault.NotDeployed) {
		return s.RunIf(t, nil)
	} else if err != nil {
		return sqlcontract.Receipt{}, err
	}
	receipt, err := s.RunIf(t, nil)
	if err != nil || receipt.Status != sqlcontract.StatusOK {
		return receipt, err
	}
	after, _, _, err := s.Contract(name)
	if err != nil {
		return receipt, err
	}
	_, here := s.Last()
	for _, table := range after.Tables {
		for _, column := range sqlcontract.NewKeyColumns(before, table) {
			signed, err := g.signedTable(block, position, name, table.StoredAs())
			if err != nil {
				return receipt, err
			}
			there, err := g.blocks.Changes(block, position)
			if err != nil {
				return receipt, err
			}
			was, err := ownersOf(there, name, signed, column.StoredAs())
			if err != nil {
				return receipt, err
			}
			is, err := ownersOf(here, name, table, column.StoredAs())
			if err != nil {
				return receipt, err
			}
			if value, moved := was.movedIn(is); moved {
				return receipt, fault.New(fault.RowKeyChanged, "Add the column on the target, and make the later calls again. If nothing refers to these values, add --allow-changed.",
					"deploy %s fills %s.%s.%s for other rows here than on its branch, so the value %s would pass to another row", t.ID().Short(), name, table.Name, column.Name, value)
			}
		}
	}
	return receipt, nil
}

// signedTable returns a table as the deploy at a position of a block has left it, or nil.
func (g *Guard) signedTable(block objectstore.Hash, position int, contract, table string) (*sqlcontract.Table, error) {
	versions, _, err := g.blocks.VersionsIn(block, position, contract)
	return sqlcontract.TableIn(versions, contract, table), err
}

// owners says which row has each value of a column.
type owners struct {
	rows map[string]string // by the text of the value
	// byContent is set if the column is in the primary key. A row is then known by a checksum of its other values.
	byContent bool
}

// ownersOf reads a column in the rows that a deploy has written. t may be nil.
func ownersOf(changes []sqlcontract.RowChange, contract string, t *sqlcontract.Table, column string) (owners, error) {
	o := owners{rows: map[string]string{}}
	if t == nil {
		return o, nil
	}
	inKey, inValue := slices.Index(t.StoredNames(t.Key), column), slices.Index(t.StoredNames(t.Values), column)
	o.byContent = inKey >= 0
	for _, c := range changes {
		name, table, key, err := sqlcontract.RowKey(c.Key)
		if err != nil {
			return o, err
		}
		switch {
		case name != contract || table != t.StoredAs() || len(c.New) == 0:
		case o.byContent:
			o.rows[tablerow.KeyText(key[inKey:inKey+1])] = fmt.Sprint(key[:inKey], key[inKey+1:], crc32.ChecksumIEEE(c.New))
		case inValue >= 0:
			cells, err := t.DecodeRow(c.New)
			if err != nil {
				return o, err
			}
			if cells[inValue] != nil {
				o.rows[tablerow.KeyText(cells[inValue:inValue+1])] = string(c.Key)
			}
		}
	}
	return o, nil
}

// movedIn returns a value that another row has in now. Rows that are known by their content count as changed, not as other rows,
// unless the number of rows differs or the old content has another value.
func (o owners) movedIn(now owners) (value string, moved bool) {
	present := map[string]bool{}
	for _, row := range now.rows {
		present[row] = true
	}
	for _, value := range slices.Sorted(maps.Keys(o.rows)) {
		was := o.rows[value]
		if is, ok := now.rows[value]; ok && is != was && (!o.byContent || present[was] || len(o.rows) != len(now.rows)) {
			return value, true
		}
	}
	return "", false
}
