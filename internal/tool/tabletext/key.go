package tabletext

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/tool/csvfile"
	"github.com/aergo-git/aergo-git/internal/tool/listkey"
)

// A KeyQuestion asks for the key of a file that has none yet.
type KeyQuestion struct {
	Path       string
	IsInFolder bool
	Headers    []string
	Candidates []listkey.Candidate // the best one first
}

// HeadersOf returns the headers of some columns.
func (q KeyQuestion) HeadersOf(columns []int) []string {
	return slicesx.Map(columns, func(i int) string { return q.Headers[i] })
}

// Likely returns the headers of the key that is taken if nobody is asked. There are none if it is better to have no key.
func (q KeyQuestion) Likely() []string {
	if len(q.Candidates) == 0 || !q.Candidates[0].IsLikely {
		return nil
	}
	return q.HeadersOf(q.Candidates[0].Columns)
}

// chooseKey sets the key: the stated one, or else the stored one, or else a proposed one.
func (d *draft) chooseKey(o Options, isInFolder bool) (err error) {
	stated, isStated := o.keyOf(d.path)
	if isStated {
		d.key, err = d.columnsNamed(stated)
		if err == nil || o.Skip == nil {
			return err
		}
	}
	if key, isComplete := d.storedKey(); isComplete {
		d.key = key
		return nil
	}

	question, err := d.proposeKeys()
	if err != nil {
		return err
	}
	question.IsInFolder = isInFolder
	headers := question.Likely()
	if o.Ask != nil && len(question.Candidates) > 0 {
		if headers, err = o.Ask(question); err != nil {
			return err
		}
	}
	d.key, err = d.columnsNamed(headers)
	return err
}

// storedKey returns the columns that are the key of the stored file. isComplete is false if one of them is dropped.
func (d *draft) storedKey() (key []int, isComplete bool) {
	if d.was == nil || d.was.HasLineID() {
		return nil, d.was != nil
	}
	for at := range d.was.Key {
		i := slices.IndexFunc(d.columns, func(c column) bool { return c.was != nil && c.was.isKey && c.was.at == at })
		if i < 0 {
			return nil, false
		}
		key = append(key, i)
	}
	return key, true
}

// keepsKey tells whether the rows keep their state keys.
func (d *draft) keepsKey() bool {
	stored, isComplete := d.storedKey()
	isRetyped := func(i int) bool { return d.columns[i].isRetyped() }
	return isComplete && slices.Equal(stored, d.key) && !slices.ContainsFunc(d.key, isRetyped)
}

func (d *draft) headers() []string {
	return slicesx.Map(d.columns, func(c column) string { return c.header })
}

func (d *draft) keyHeaders() []string {
	return slicesx.Map(d.key, func(i int) string { return d.columns[i].header })
}

func (d *draft) columnsNamed(headers []string) (places []int, err error) {
	for _, header := range headers {
		i := slices.IndexFunc(d.columns, func(c column) bool { return c.header == header })
		if i < 0 {
			i = slices.IndexFunc(d.columns, func(c column) bool { return strings.EqualFold(c.name, strings.TrimSpace(header)) })
		}
		if i < 0 {
			return nil, fault.New(fault.InvalidArgument, "Its columns are: "+strings.Join(d.headers(), ", "), "%s has no column %q for its key", d.path, header)
		}
		if slices.Contains(places, i) {
			return nil, fault.New(fault.InvalidArgument, "Name each column once.", "the key of %s has the column %q twice", d.path, header)
		}
		places = append(places, i)
	}
	return places, nil
}

func (d *draft) proposeKeys() (KeyQuestion, error) {
	scan := func(visit func([]string) error) error {
		texts := make([]string, len(d.columns))
		for i := range d.lines {
			for j := range texts {
				texts[j] = d.text(&d.lines[i], j)
			}
			if err := visit(texts); err != nil {
				return err
			}
		}
		return nil
	}

	q := KeyQuestion{Path: d.path, Headers: d.headers()}
	var err error
	q.Candidates, err = listkey.Propose(listkey.Table{Name: d.table, Columns: q.Headers, Scan: scan})
	return q, err
}

// noteKey tells the user of a key that is new.
func (d *draft) noteKey() {
	stored, isComplete := d.storedKey()
	switch {
	case isComplete && slices.Equal(stored, d.key):
	case len(d.key) == 0:
		d.note("it has no key, so its lines are told apart by their content")
	default:
		d.note("its key is %s", strings.Join(d.keyHeaders(), ", "))
	}
}

// readKeys sets the keys, and refuses the lines whose keys are empty, repeated or too long.
func (d *draft) readKeys(database string) error {
	if len(d.key) == 0 {
		return nil
	}
	prefix, err := wire.AppendKey(nil, database, aergosql.Fold(d.table))
	if err != nil {
		return err
	}
	prefix = slices.Grow(prefix, wire.MaxKey)

	const unseen = 0
	firstLine := map[string]int{} // the number of the first line with a key that a changed line has
	keepsKey := d.keepsKey()
	d.keys = make([]string, len(d.lines))
	for i, row := range d.untouched {
		if keepsKey && row != noRow {
			d.keys[i] = d.was.rows[row].key
		} else if d.keys[i] = d.readKey(&d.lines[i], prefix); d.keys[i] != "" {
			firstLine[d.keys[i]] = unseen
		}
	}

	for i, key := range d.keys {
		first, mayRepeat := firstLine[key]
		if mayRepeat && first == unseen {
			firstLine[key] = d.lines[i].Number
		} else if mayRepeat {
			texts := slicesx.Map(d.key, func(column int) string { return d.text(&d.lines[i], column) })
			d.refuseKey(&d.lines[i], fmt.Sprintf("is %.80q, as in line %d", strings.Join(texts, ", "), first))
		}
	}
	return nil
}

// readKey returns the key of a line, or refuses the line and returns "".
func (d *draft) readKey(line *csvfile.Line, prefix []byte) string {
	key := prefix
	for _, column := range d.key {
		value, _ := readCell(line.Cells[column], d.columns[column].typ, d.Separator) // the style is no part of the key
		if value == nil {
			d.refuseKey(line, "has an empty cell")
			return ""
		}
		var err error
		if key, err = wire.AppendKey(key, value); err != nil {
			d.refuseKey(line, "is too long")
			return ""
		}
	}
	return string(key[len(prefix):])
}

func (d *draft) refuseKey(line *csvfile.Line, why string) {
	d.hasBadKey = true
	d.refuse(*line, "its key (%s) %s", strings.Join(d.keyHeaders(), ", "), why)
}

// matchByKey returns the stored row of each line.
func (d *draft) matchByKey() []int {
	rowOfLine := d.noMatches()
	if d.keepsKey() {
		copy(rowOfLine, d.untouched)
		d.matchEqual(rowOfLine, func(row int) string { return d.was.rows[row].key }, func(line int) string { return d.keys[line] })
	}
	return rowOfLine
}

// changedKeys returns the new lines that are in the place of a deleted row, and have most of its texts. Such a line gets the position of that
// row, from which a merge sees that its key was changed.
func (d *draft) changedKeys(rowOfLine []int) (pairs []linePair) {
	if len(d.key) == 0 || !d.keepsKey() {
		return nil
	}
	byPlace := slices.Clone(rowOfLine)
	d.matchByPlace(byPlace)
	for line, row := range byPlace {
		if row != rowOfLine[line] && keepsMostTexts(d.textsOfRow(row), d.textsOfLine(line)) {
			pairs = append(pairs, linePair{row, line})
		}
	}
	return pairs
}
