package workingcopy

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A patch has the changes of commits under the keys and in the columns of the file. A nil patch changes nothing.
type patch struct {
	Source string     `json:"source,omitempty"` // the new schema, or empty
	Rows   []patchRow `json:"rows,omitempty"`   // Invariant: sorted by key, and each key once
}

type patchRow struct {
	Key     []byte `json:"key"`
	Value   []byte `json:"value,omitempty"`   // nil if the row is deleted
	Inserts bool   `json:"inserts,omitempty"` // the row is not one that the key had before the patch
	By      string `json:"by,omitempty"`      // the commit that has inserted it; see insertedBy
}

func (p *patch) add(c rowset.Change) {
	p.Rows = append(p.Rows, patchRow{Key: bytes.Clone(c.Key), Value: bytes.Clone(c.New), Inserts: c.Old == nil})
}

func (p *patch) sort() {
	slices.SortFunc(p.Rows, func(a, b patchRow) int { return bytes.Compare(a.Key, b.Key) })
}

func (p *patch) isEmpty() bool { return p == nil || p.Source == "" && len(p.Rows) == 0 }

// patchOf returns what a comparison finds.
func patchOf(changes *plaindb.Comparison) (*patch, error) {
	p := &patch{}
	if changes.New.Source != changes.Old.Source {
		p.Source = changes.New.Source
	}
	err := changes.Each(func(r plaindb.RowChange) error {
		p.add(r.Change)
		return nil
	})
	p.sort()
	return p, err
}

// patchOfArguments returns the row changes and the schema that a transaction has as its arguments.
func patchOfArguments(args map[string]any) (*patch, error) {
	p := &patch{}
	p.Source, _ = args["source"].(string)
	data, hasRows := args[sqlcontract.RowsArg].([]byte)
	if !hasRows {
		return p, nil
	}

	tables, err := rowset.Decode(data)
	if err != nil {
		return nil, err
	}
	for _, t := range tables {
		for _, c := range t.Rows {
			p.add(c)
		}
	}
	p.sort()
	return p, nil
}

// patchOfTransactions returns the changes of those of some transactions that are for a database.
func patchOfTransactions(name string, list []sqlcontract.Transaction) (*patch, error) {
	all := &patch{}
	for _, t := range list {
		h, args, err := t.Read()
		if err != nil {
			return nil, err
		}
		if h.Contract != name {
			continue
		}
		next, err := patchOfArguments(args)
		if err != nil {
			return nil, err
		}
		all = all.then(next.insertedBy(t.ID().String()))
	}
	return all, nil
}

// insertedBy returns the patch with a commit as the origin of its new rows, unless they name one.
func (p *patch) insertedBy(commit string) *patch {
	rows := slices.Clone(p.Rows)
	for i, row := range rows {
		if row.Inserts && row.By == "" {
			rows[i].By = commit
		}
	}
	return &patch{p.Source, rows}
}

// then returns one patch that does what two do.
func (p *patch) then(next *patch) *patch {
	if p == nil {
		return next
	}
	rows := map[string]patchRow{}
	for _, row := range slices.Concat(p.Rows, next.Rows) {
		if earlier := rows[string(row.Key)]; !row.Inserts {
			row.Inserts, row.By = earlier.Inserts, earlier.By
		}
		rows[string(row.Key)] = row
	}

	both := &patch{cmp.Or(next.Source, p.Source), slices.Collect(maps.Values(rows))}
	both.sort()
	return both
}

// row returns the change of a state key.
func (p *patch) row(key []byte) (row patchRow, has bool) {
	if p == nil {
		return row, false
	}
	i, has := slices.BinarySearchFunc(p.Rows, key, func(r patchRow, key []byte) int { return bytes.Compare(r.Key, key) })
	if !has {
		return row, false
	}
	return p.Rows[i], true
}

// patched returns a version with a patch, in memory.
func (s *Set) patched(v plaindb.Version, p *patch) (_ plaindb.Version, err error) {
	if p.isEmpty() {
		return v, nil
	}
	if p.Source != "" {
		if v.Schema, err = s.r.Ledger().Engine().CompilePlain(v.Name, p.Source); err != nil {
			return v, err
		}
	}
	v.Rows, err = v.Rows.Apply(slicesx.Map(p.Rows, func(r patchRow) prolly.Edit { return prolly.Edit{Key: r.Key, Value: r.Value} }))
	return v, err
}
