package tabletext

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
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

// readKeys fills lineByKey, and refuses the lines whose keys are empty, repeated or too long.
func (d *draft) readKeys(database string) error {
	if len(d.key) == 0 {
		return nil
	}
	prefix, err := wire.AppendKey(nil, database, aergosql.Fold(d.table))
	if err != nil {
		return err
	}
	name := strings.Join(d.keyHeaders(), ", ")

	d.lineByKey = make(map[string]int, len(d.lines))
	buffer := slices.Grow(prefix, wire.MaxKey)
	cells := make([]any, len(d.key))
	for i, line := range d.lines {
		for j, at := range d.key {
			cells[j], _ = readCell(line.Cells[at], d.columns[at].typ, d.Separator) // the style is not needed
		}
		if slices.Contains(cells, nil) {
			d.refuse(line, "its key (%s) has an empty cell", name)
			continue
		}
		key, err := wire.AppendKey(buffer, cells...)
		if err != nil {
			d.refuse(line, "its %v", err)
			continue
		}

		if earlier, isRepeated := d.lineByKey[string(key[len(prefix):])]; isRepeated {
			values := slicesx.Map(cells, func(cell any) string { return textOf(cell, 0) })
			d.refuse(line, "its key (%s) is %.80q, as in line %d", name, strings.Join(values, ", "), d.lines[earlier].Number)
			continue
		}
		d.lineByKey[string(key[len(prefix):])] = i
	}
	return nil
}

// matchByKey returns the key of each line, and the stored row that has it.
func (d *draft) matchByKey() (keys []string, rowOfLine []int) {
	keys = make([]string, len(d.lines))
	for key, line := range d.lineByKey {
		keys[line] = key
	}

	rowOfLine = slices.Repeat([]int{noRow}, len(d.lines))
	if !d.keepsKey() {
		return keys, rowOfLine
	}
	next := 0 // most lines follow the one before
	for row := range d.was.rows {
		key := d.was.rows[row].key
		line, isKept := next, next < len(keys) && keys[next] == key
		if !isKept {
			line, isKept = d.lineByKey[key]
		}
		if isKept {
			rowOfLine[line], next = row, line+1
		}
	}
	return keys, rowOfLine
}
