package importer

import (
	"fmt"
	"hash/maphash"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/tool/listkey"
)

const keyWords = "(id|key|code|no|nr|num|number|uuid|guid|sku|isbn|ean|gtin)_?$"

var keyName, keyEnd = lazyregexp.New("^_?" + keyWords), lazyregexp.New("_" + keyWords)

// identifier matches the names of columns whose numbers are not worth adding up.
var identifier = lazyregexp.New("(?i)(" + keyWords + "|year|date|zip)")

// keySet finds a key that occurs twice. Two keys with one hash count as equal. As long as the keys are ascending numbers, a list is
// enough, which is several times faster than a map.
type keySet struct {
	last   int64
	list   []keyPlace
	places map[uint64]int64
}

type keyPlace struct {
	sum uint64
	at  int64
}

// add returns the place of an earlier key with this hash, or 0. number is the key if that is a positive integer, and otherwise 0.
func (s *keySet) add(sum uint64, at, number int64) (earlier int64) {
	if s.places == nil && number > s.last {
		s.last, s.list = number, append(s.list, keyPlace{sum, at})
		return 0
	}
	if s.places == nil {
		s.places = make(map[uint64]int64, len(s.list))
		for _, p := range s.list {
			s.places[p.sum] = p.at
		}
		s.list = nil
	}
	earlier, s.places[sum] = s.places[sum], at
	return earlier
}

// ordinal returns the number that keySet.add takes for a key. If the first values ascend, the keys differ.
func ordinal(key []any) int64 {
	n, _ := key[0].(int64)
	return n
}

// guessKey picks a column that is named like a key, or else the first column. A name like customer_id counts as a reference to
// another table, unless the table is called customers. A column without a key's name must be unique in many rows, because in a
// few rows it may be unique by chance.
func (t *Table) guessKey() {
	inTable := func(c Column) string { return strings.TrimPrefix(c.Name, strings.TrimSuffix(t.Name, "s")) }
	i := slices.IndexFunc(t.Columns, func(c Column) bool { return keyName().MatchString(inTable(c)) })
	if first := t.Columns[0]; i < 0 && !keyEnd().MatchString(first.Name) && strings.Trim(inTable(first), "_") != "" {
		t.sureAfter = listkey.SureRows
	}
	t.Key, t.KeyNote = []string{t.Columns[max(i, 0)].Name}, "differs in every row"
	t.guessed = t.Key[0]
}

// checkKey drops the key if the next row rules it out.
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
	var number int64
	if first := row[t.index(t.Key[0])]; first.kind == whole {
		number, _ = strconv.ParseInt(first.text, 10, 64) // a whole number has 64 bits
	}
	switch {
	case empty:
		t.noKey = "is empty"
	case size > maxKeyBytes:
		t.noKey = "is too long"
	case t.keys.add(h.Sum64(), t.Rows, number) != 0:
		t.noKey = "is the same as in an earlier line"
	default:
		return nil
	}
	if t.fixed {
		return fmt.Errorf("%s %s, so it cannot be the key", strings.Join(t.Key, ", "), t.noKey)
	}
	t.Key = nil
	return nil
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

// These fields are in no file.
const (
	numberOfRow = -1 // the field of the column that numberRows adds
	absent      = -2 // the field of a column that the file lacks
)

// numberRows adds a first column as the key. It has the rowids of a database, or counts the rows of a CSV.
func (t *Table) numberRows(why string) {
	name := importactions.RowNumber
	for t.index(name) >= 0 {
		name += "_"
	}
	t.Columns = slices.Insert(t.Columns, 0, Column{Name: name, From: t.rowid, Type: "INTEGER", field: numberOfRow})
	t.Key, t.KeyNote = []string{name}, why
}

// Counted tells whether the key counts the rows, and says nothing about which stored row is meant.
func (t *Table) Counted() bool {
	return t.Columns[0].field == numberOfRow && (t.rowid == "" || t.appends || t.hiddenKey != "")
}
