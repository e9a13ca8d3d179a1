package tablerow

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// CascadeAction is the ForeignKey.OnDelete of ON DELETE CASCADE.
const CascadeAction = "CASCADE"

// A parentReference has the columns of a row that refer to the primary key of another one, and the state key of that row.
type parentReference struct {
	Columns []string
	Parent  []byte
}

// ReferencesOf returns the references of the cells in Merged to the primary keys of other rows.
func ReferencesOf(s *sqlcontract.Session, child Row) ([]parentReference, error) {
	c, _, _, err := s.Contract(child.Contract)
	if err != nil {
		return nil, err
	}
	return referencesBy(sqlcontract.ForeignKeys(child.Table), c, child)
}

// referencesBy is ReferencesOf for some foreign keys of the row's table.
func referencesBy(keys []sqlcontract.ForeignKey, c *sqlcontract.Contract, child Row) (references []parentReference, err error) {
	for _, k := range keys {
		parent, cells := c.Table(k.Parent), child.CellsOf(child.Merged, k.From)
		if parent == nil || !slices.EqualFunc(k.To, parent.KeyNames(), strings.EqualFold) || slices.Contains(cells, nil) {
			continue
		}
		prefix, err := Prefix(child.Contract, parent)
		if err != nil {
			return nil, err
		}
		key, err := wire.AppendKey(prefix, cells...)
		if err != nil {
			return nil, err
		}
		references = append(references, parentReference{k.From, key})
	}
	return references, nil
}

// ParentKeysOf returns the state keys of the rows to whose primary keys the cells in Merged refer.
func ParentKeysOf(s *sqlcontract.Session, child Row) ([][]byte, error) {
	references, err := ReferencesOf(s, child)
	return slicesx.Map(references, func(r parentReference) []byte { return r.Parent }), err
}

// MissingParents returns those of ParentKeysOf that the session lacks. It covers references to primary keys, and the engine checks the rest.
func MissingParents(s *sqlcontract.Session, child Row) (missing [][]byte, err error) {
	keys, err := ParentKeysOf(s, child)
	if err != nil {
		return nil, err
	}
	for _, key := range keys {
		exists, err := s.HasRow(key)
		if err != nil {
			return nil, err
		}
		if !exists {
			missing = append(missing, key)
		}
	}
	return missing, nil
}

// NewParentsOf returns the table of a changed row, and the state keys of the rows to which it refers now, and has not referred before.
func NewParentsOf(s *sqlcontract.Session, change sqlcontract.RowChange) (table *sqlcontract.Table, keys []string, err error) {
	if len(change.New) == 0 || !IsData(change.Key) {
		return nil, nil, nil
	}
	table, old, new, err := DecodeChange(s, change)
	if table == nil || err != nil {
		return nil, nil, IgnoreUnreadable(err)
	}
	contract, _, _, err := sqlcontract.RowKey(change.Key)
	if err != nil {
		return nil, nil, err
	}

	row := Row{Key: change.Key, Contract: contract, Table: table, Merged: old}
	var before [][]byte
	if old != nil {
		if before, err = ParentKeysOf(s, row); err != nil {
			return nil, nil, err
		}
	}
	row.Merged = new
	after, err := ParentKeysOf(s, row)
	if err != nil {
		return nil, nil, err
	}
	for _, key := range after {
		if !slices.ContainsFunc(before, func(known []byte) bool { return slices.Equal(known, key) }) {
			keys = append(keys, string(key))
		}
	}
	return table, keys, nil
}

// ReferTo points the columns of a foreign key at a parent. It changes Merged, and also Key if the columns belong to the primary key.
func (r *Row) ReferTo(columns []string, parent []byte) error {
	_, values, err := SplitKey(parent)
	if err != nil {
		return err
	}
	_, key, err := SplitKey(r.Key)
	if err != nil {
		return err
	}
	cells := slices.Concat(key, r.Merged)
	for i, name := range slices.Concat(r.Table.KeyNames(), r.Table.Names(r.Table.Values)) {
		if at := slices.IndexFunc(columns, func(column string) bool { return strings.EqualFold(column, name) }); at >= 0 {
			cells[i] = values[at]
		}
	}

	r.Merged = cells[len(key):]
	r.Key, err = WithPrimaryKey(r.Key, cells[:len(key)])
	return err
}

// IsReference tells whether a column belongs to a foreign key of its table.
func IsReference(t *sqlcontract.Table, column string) bool {
	isColumn := func(name string) bool { return strings.EqualFold(name, column) }
	return slices.ContainsFunc(sqlcontract.ForeignKeys(t), func(k sqlcontract.ForeignKey) bool { return slices.ContainsFunc(k.From, isColumn) })
}

// IsParentTable tells whether a foreign key of a contract refers to a table.
func IsParentTable(c *sqlcontract.Contract, table *sqlcontract.Table) bool {
	refers := func(k sqlcontract.ForeignKey) bool { return strings.EqualFold(k.Parent, table.Name) }
	return slices.ContainsFunc(c.Tables, func(t *sqlcontract.Table) bool { return slices.ContainsFunc(sqlcontract.ForeignKeys(t), refers) })
}

// DeletesByCascade tells whether a table, which may be nil, has a foreign key with ON DELETE CASCADE.
func DeletesByCascade(t *sqlcontract.Table) bool {
	cascades := func(k sqlcontract.ForeignKey) bool { return k.OnDelete == CascadeAction }
	return t != nil && slices.ContainsFunc(sqlcontract.ForeignKeys(t), cascades)
}
