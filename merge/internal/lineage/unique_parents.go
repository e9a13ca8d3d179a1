package lineage

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A foreign key can refer to a UNIQUE column instead of the primary key. Main changes Ann's email address and gives the old one to Bob,
// while the branch adds an order that refers to Ann by that address. The order would silently become Bob's. For the judge, this file finds
// the new references of a step, and the row that had the referred value before.

// A UniqueReference is the value by which a child refers to UNIQUE columns of its parent, as tablerow.KeyText gives it.
type UniqueReference struct {
	referredColumns
	Value string
}

// referredColumns are the UNIQUE columns of a parent, by their storage names.
type referredColumns struct {
	contract, table string
	columns         string // joined by NUL
}

// NewUniqueReferences returns the references to UNIQUE columns that some changes add, by inserting a child or by changing its foreign key.
func NewUniqueReferences(c *sqlcontract.Contract, changes []sqlcontract.RowChange) (references []UniqueReference, err error) {
	for _, change := range changes {
		contract, stored, _, err := sqlcontract.RowKey(change.Key)
		if err != nil {
			return nil, err
		}
		child := c.TableStoredAs(stored)
		if contract != c.Name || child == nil {
			continue
		}

		for _, k := range sqlcontract.ForeignKeys(child) {
			referred, isUnique := referredBy(c, k)
			if !isUnique {
				continue
			}
			old, err := valueOf(child, k.From, change.Key, change.Old)
			if err != nil {
				return nil, err
			}
			new, err := valueOf(child, k.From, change.Key, change.New)
			if err != nil {
				return nil, err
			}
			if new != "" && new != old {
				references = append(references, UniqueReference{referred, new})
			}
		}
	}
	return references, nil
}

// referredBy returns the columns to which a foreign key refers, unless they are the primary key.
func referredBy(c *sqlcontract.Contract, k sqlcontract.ForeignKey) (referredColumns, bool) {
	parent := c.Table(k.Parent)
	if parent == nil || slices.EqualFunc(k.To, parent.KeyNames(), strings.EqualFold) {
		return referredColumns{}, false
	}
	stored := slicesx.Map(k.To, func(name string) string {
		column := slicesx.Find(parent.Columns, func(c sqlcontract.Column) bool { return strings.EqualFold(c.Name, name) })
		return column.StoredAs()
	})
	return referredColumns{c.Name, parent.StoredAs(), strings.Join(stored, "\x00")}, true
}

// FormerParent returns the state key of the row that has a referred value in a block of the source, if the target has changed that value.
func (s *Side) FormerParent(block objectstore.Hash, ref UniqueReference) ([]byte, error) {
	former, err := s.formerValuesOf(block, ref.referredColumns)
	key := former[ref.Value]
	if key == nil {
		return nil, err
	}

	b, err := s.Past.History.Read(block)
	if err != nil {
		return nil, err
	}
	source, err := s.parentReaderAt(b.State, ref.referredColumns)
	if source.table == nil {
		return nil, err
	}
	stored, _, err := prolly.Load(prolly.Shared(s.Past.Engine), b.State).Get(key)
	if err != nil {
		return nil, tablerow.IgnoreUnreadable(tablerow.AsUnreadable(err))
	}
	value, err := source.value(key, stored)
	if value != ref.Value {
		return nil, err
	}
	return key, nil
}

// formerValues has the state keys of the rows whose referred value the target has changed since a state, by their old values.
type formerValues struct {
	since objectstore.Hash
	rows  map[string][]byte
}

// formerValuesOf returns formerValues.rows for the last state of the target that the author of a block has seen.
func (s *Side) formerValuesOf(block objectstore.Hash, of referredColumns) (map[string][]byte, error) {
	seen, head, err := s.States(block)
	if err != nil || seen == nil {
		return nil, err
	}
	if known := s.formerValues[of]; known.since == seen.Root() {
		return known.rows, nil
	}
	before, err := s.parentReaderAt(seen.Root(), of)
	if before.table == nil {
		return nil, err
	}
	after, err := s.parentReaderAt(head.Root(), of)
	if after.table == nil {
		return nil, err
	}
	prefix, err := tablerow.Prefix(of.contract, before.table)
	if err != nil {
		return nil, err
	}

	rows := map[string][]byte{}
	err = prolly.Diff(seen, head, prefix, wire.KeyPrefixEnd(prefix), func(key, old, new []byte) error {
		oldValue, err := before.value(key, old)
		if err != nil || oldValue == "" || len(new) == 0 {
			return err
		}
		newValue, err := after.value(key, new)
		if newValue != oldValue {
			rows[oldValue] = slices.Clone(key)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	s.formerValues[of] = formerValues{seen.Root(), rows}
	return rows, nil
}

// valueOf returns the text of some columns of a stored row. It is empty if the row is missing or unreadable, or if a cell is NULL.
func valueOf(t *sqlcontract.Table, columns []string, key, stored []byte) (string, error) {
	all, err := tablerow.Decode(t, stored)
	if err != nil {
		return "", tablerow.IgnoreUnreadable(err)
	}
	row := tablerow.Row{Key: key, Table: t}
	cells := row.CellsOf(all, columns)
	if cells == nil || slices.Contains(cells, nil) {
		return "", nil
	}
	return tablerow.KeyText(cells), nil
}

// A parentReader reads the referred columns in one state. Its table is nil if the state lacks that.
type parentReader struct {
	table   *sqlcontract.Table
	columns []string
}

func (s *Side) parentReaderAt(state objectstore.Hash, of referredColumns) (r parentReader, err error) {
	contract, err := s.Past.Engine.ContractAt(state, of.contract)
	if fault.Is(err, fault.NotDeployed) {
		return r, nil
	}
	if err != nil {
		return r, err
	}
	if r.table = contract.TableStoredAs(of.table); r.table == nil {
		return r, nil
	}
	for stored := range strings.SplitSeq(of.columns, "\x00") {
		column := slicesx.Find(r.table.Columns, func(c sqlcontract.Column) bool { return c.StoredAs() == stored })
		r.columns = append(r.columns, column.Name)
	}
	return r, nil
}

func (r parentReader) value(key, stored []byte) (string, error) {
	return valueOf(r.table, r.columns, key, stored)
}
