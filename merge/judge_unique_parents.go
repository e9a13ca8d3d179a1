package merge

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A foreign key may refer to UNIQUE columns outside the primary key. If the target has given their value to another row, a new reference
// is valid there, but has the wrong parent. judge_renamed.go has the same case for primary keys.

// referredColumns are the UNIQUE columns of a parent, by their storage names.
type referredColumns struct {
	contract, table string
	columns         string // joined by NUL
}

// A uniqueReference is a value of such columns, as keyText gives it.
type uniqueReference struct {
	referredColumns
	value string
}

// formerValues has the state keys of the rows whose referred value the target has changed since a state, by their old values.
type formerValues struct {
	since objectstore.Hash
	rows  map[string][]byte
}

// judgeUniqueParents adds a finding if a step refers to a value that the target has taken from the row which its author has meant.
func (j *judge) judgeUniqueParents(s *sqlcontract.Session, e *step, here []sqlcontract.RowChange) error {
	if !e.editsRows() || j.sweeps(e) {
		return nil
	}
	contract, err := contractIn(s, e.contract())
	if contract == nil {
		return err
	}
	reached, err := newUniqueReferences(contract, here)
	if err != nil || len(reached) == 0 {
		return err
	}
	isMeant, err := j.uniqueReferencesOnSource(e)
	if err != nil {
		return err
	}

	for _, ref := range reached {
		if !isMeant[ref] {
			continue
		}
		parent, err := j.target.formerParent(e.Block, ref)
		if err != nil {
			return err
		}
		if parent != nil {
			return j.addOtherParent(e, ref, parent)
		}
	}
	return nil
}

func (j *judge) uniqueReferencesOnSource(e *step) (map[uniqueReference]bool, error) {
	contract, err := j.contractOnSource(e, e.contract())
	if contract == nil {
		return nil, err
	}
	there, err := j.changesOnSource(e)
	if err != nil {
		return nil, err
	}
	references, err := newUniqueReferences(contract, there)
	return slicesx.Set(references), err
}

func (j *judge) addOtherParent(e *step, ref uniqueReference, parent []byte) error {
	table, key, err := tableOfRow(parent)
	if err != nil {
		return err
	}
	text := "refers to the row " + keyText(key) + " of " + table + " by the value " + ref.value + ", which " + j.terms.Target + " has given to another row"
	j.needsReplay, j.reusesKey = true, true
	j.add(e, Finding{Kind: Misplaced, Text: text})
	return nil
}

// newUniqueReferences returns the references to UNIQUE columns that some changes of a contract begin to make.
func newUniqueReferences(c *sqlcontract.Contract, changes []sqlcontract.RowChange) (references []uniqueReference, err error) {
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
				references = append(references, uniqueReference{referred, new})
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

// valueOf returns the text of some columns of a stored row. It is empty if the row is missing or unreadable, or if a cell is NULL.
func valueOf(t *sqlcontract.Table, columns []string, key, stored []byte) (string, error) {
	all, err := decodeCells(t, stored)
	if err != nil {
		return "", ignoreUnreadable(err)
	}
	row := Row{Key: key, Table: t}
	cells := row.cellsOf(all, columns)
	if cells == nil || slices.Contains(cells, nil) {
		return "", nil
	}
	return keyText(cells), nil
}

// A parentReader reads the referred columns in one state. Its table is nil if the state lacks that.
type parentReader struct {
	table   *sqlcontract.Table
	columns []string
}

func (w *ownWork) parentReaderAt(state objectstore.Hash, of referredColumns) (r parentReader, err error) {
	contract, err := w.past.Engine.ContractAt(state, of.contract)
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

// formerParent returns the state key of the row that has a referred value in a block of the source, if the target has changed that value.
func (w *ownWork) formerParent(block objectstore.Hash, ref uniqueReference) ([]byte, error) {
	former, err := w.formerValuesOf(block, ref.referredColumns)
	key := former[ref.value]
	if key == nil {
		return nil, err
	}

	b, err := w.past.History.Read(block)
	if err != nil {
		return nil, err
	}
	source, err := w.parentReaderAt(b.State, ref.referredColumns)
	if source.table == nil {
		return nil, err
	}
	stored, _, err := prolly.Load(prolly.Shared(w.past.Engine), b.State).Get(key)
	if err != nil {
		return nil, ignoreUnreadable(asUnreadable(err))
	}
	value, err := source.value(key, stored)
	if value != ref.value {
		return nil, err
	}
	return key, nil
}

// formerValuesOf returns formerValues.rows for the last state of the target that the author of a block has seen.
func (w *ownWork) formerValuesOf(block objectstore.Hash, of referredColumns) (map[string][]byte, error) {
	seen, head, err := w.states(block)
	if err != nil || seen == nil {
		return nil, err
	}
	if known := w.formerValues[of]; known.since == seen.Root() {
		return known.rows, nil
	}
	before, err := w.parentReaderAt(seen.Root(), of)
	if before.table == nil {
		return nil, err
	}
	after, err := w.parentReaderAt(head.Root(), of)
	if after.table == nil {
		return nil, err
	}
	prefix, err := tablePrefix(of.contract, before.table)
	if err != nil {
		return nil, err
	}

	rows := map[string][]byte{}
	err = prolly.Diff(seen, head, prefix, wire.KeyPrefixEnd(prefix), func(key, old, new []byte) error {
		was, err := before.value(key, old)
		if err != nil || was == "" || len(new) == 0 {
			return err
		}
		is, err := after.value(key, new)
		if is != was {
			rows[was] = slices.Clone(key)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	w.formerValues[of] = formerValues{seen.Root(), rows}
	return rows, nil
}
