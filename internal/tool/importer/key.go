package importer

import (
	"context"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

const keyWords = "(id|key|code|no|nr|num|number|uuid|guid|sku|isbn|ean|gtin)_?$"

var keyName, keyEnd = lazyregexp.New("^_?" + keyWords), lazyregexp.New("_" + keyWords)

// guessKey picks a column that is named like a key, or else the first column. A name like customer_id counts as a reference to
// another table, unless the table is called customers. A column without a key's name must be unique in many rows, because in a
// few rows it may be unique by chance.
func (t *Table) guessKey() {
	inTable := func(c Column) string { return strings.TrimPrefix(c.Name, strings.TrimSuffix(t.Name, "s")) }
	i := slices.IndexFunc(t.Columns, func(c Column) bool { return keyName().MatchString(inTable(c)) })
	if first := t.Columns[0]; i < 0 && !keyEnd().MatchString(first.Name) && strings.Trim(inTable(first), "_") != "" {
		t.sureAfter = sureRows
	}
	t.Key, t.KeyNote = []string{t.Columns[max(i, 0)].Name}, "differs in every row"
}

// checkKey drops the key if the next row rules it out. Two keys with one hash count as equal.
func (t *Table) checkKey(row []cell) error {
	if t.Key == nil {
		return nil
	}
	size, empty := 0, false
	var h maphash.Hash
	h.SetSeed(hashSeed)
	for _, name := range t.Key {
		v := row[t.index(name)]
		_, _ = h.WriteString(v.text + "\x00")
		size += len(v.text) + 2
		empty = empty || v.kind == null
	}
	switch {
	case empty:
		t.noKey = "is empty"
	case size > maxKeyBytes:
		t.noKey = "is too long"
	case t.keys[h.Sum64()]:
		t.noKey = "is the same as in an earlier line"
	default:
		t.keys[h.Sum64()] = true
		return nil
	}
	if t.fixed {
		return fmt.Errorf("%s %s, so it cannot be the key", strings.Join(t.Key, ", "), t.noKey)
	}
	t.Key = nil
	return nil
}

// checkStoredKeys refuses a table in which a key is empty or occurs twice. Unlike checkKey, it sees the key of the deployed
// contract and the values as they are stored, where 1 and 1.0 are equal.
func (f *File) checkStoredKeys(ctx context.Context, t *Table) error {
	if t.counted() {
		return nil
	}
	const next = "Correct the file and import it again; nothing was written."
	first := make(map[uint64]int64, t.Rows) // by the hash of a key: its place in the file
	return f.rows(ctx, t, func(at int64, row []any) error {
		key := t.keyOf(row)
		if i := slices.Index(key, nil); i >= 0 {
			return fault.New(fault.ImportRefused, next, "%s: %s is empty, but it belongs to the key of %s", t.place(at), t.Key[i], t.Name)
		}
		sum := hash(key)
		if earlier, twice := first[sum]; twice {
			return fault.New(fault.ImportRefused, next, "%s has the same key as %s %d, and %s can store only one of them: %s", t.place(at), t.line, earlier, t.Name, t.keyText(row))
		}
		first[sum] = at
		return nil
	})
}

// keyText formats the primary key of a row for an error.
func (t *Table) keyText(row []any) string {
	var parts []string
	for i, v := range t.keyOf(row) {
		parts = append(parts, fmt.Sprintf("%s = %v", t.Key[i], v))
	}
	return strings.Join(parts, ", ")
}

// keyOf gives the values of the primary key.
func (t *Table) keyOf(row []any) []any {
	return slicesx.Map(t.Key, func(name string) any { return row[t.index(name)] })
}

// rowNumber is the column that numberRows adds, numberOfRow its field in a CSV.
const (
	rowNumber   = "row_number"
	numberOfRow = -1
)

// numberRows adds a first column as the key. It has the rowids of a database, or counts the rows of a CSV.
func (t *Table) numberRows(why string) {
	name := rowNumber
	for t.index(name) >= 0 {
		name += "_"
	}
	t.Columns = slices.Insert(t.Columns, 0, Column{Name: name, From: t.rowid, Type: "INTEGER", field: numberOfRow})
	t.Key, t.KeyNote = []string{name}, why
}

// counted tells whether the key counts the rows of a CSV.
func (t *Table) counted() bool { return t.Columns[0].field == numberOfRow && t.rowid == "" }
