package importer

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
)

// Some texts change on their way out and back although nobody edits them. A cell alone does not show that: '=x is the download of both =x
// and '=x. So the file is compared with the stored rows, and an alteration is undone if the file shows it throughout.

// An alteration is what a download or a spreadsheet program does to all texts of some kind.
type alteration int

const (
	escapedFormula alteration = iota // the CSV of a page has '=x for =x
	droppedEmptyText
	changedLineEnds
	alterations // their number
)

// lineEnds writes line ends as spreadsheet programs do.
var lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// zeroPadded matches a number that loses its first digits when a spreadsheet program opens a CSV.
var zeroPadded = lazyregexp.New(`^0\d+$`)

// A restoredCell is the value that a cell had before an alteration.
type restoredCell struct {
	at     int64
	column int
	text   string
}

// An alterationSearch compares a file with the stored rows that a download or a spreadsheet program would alter.
type alterationSearch struct {
	*Table
	texts  []int              // the file's columns of type TEXT
	stored map[uint64][][]any // by identity; a row that the file has is taken out

	found   [alterations][]restoredCell
	spared  [alterations]int // cells that the alteration would have changed, and has not
	escapes int              // cells that are escaped, and whose stored text would be

	padded       []map[string]string // by column: stored texts such as 007, by what a spreadsheet makes of them
	unpadded     []string            // by column: the first of these that the file has without its zeros
	keepsPadding bool                // the file has such a text
}

func (t *Table) searchAlterations() *alterationSearch {
	s := &alterationSearch{Table: t, stored: map[uint64][][]any{}, padded: make([]map[string]string, len(t.Columns)), unpadded: make([]string, len(t.Columns))}
	if t.sheet == nil || t.sheet.Sparse() { // only CSV and workbooks pass through spreadsheets
		return s
	}
	for i := range t.Columns {
		if c := &t.Columns[i]; c.field >= 0 && c.kind() == sqlvalue.Text {
			s.texts = append(s.texts, i)
			s.padded[i] = map[string]string{}
		}
	}
	return s
}

// addStored looks at the next row of the table.
func (s *alterationSearch) addStored(row []any) {
	isAtRisk := false
	for _, i := range s.texts {
		text, ok := row[i].(string)
		if !ok {
			continue
		}
		isAtRisk = isAtRisk || text == "" || strings.Contains(text, "\r") || mayBeEscaped(text)
		if strings.HasPrefix(text, "0") && zeroPadded().MatchString(text) {
			s.padded[i][strings.TrimLeft(text[:len(text)-1], "0")+text[len(text)-1:]] = text
		}
	}
	if isAtRisk {
		id := s.identity(row)
		s.stored[id] = append(s.stored[id], slices.Clone(row))
	}
}

// mayBeEscaped reports whether a download puts an apostrophe before a text, or whether the text looks as if it had.
func mayBeEscaped(text string) bool {
	return jsonview.EscapeFormula(text) != text || jsonview.UnescapeFormula(text) != text
}

// identity returns the hash by which a row of the file finds its stored row: that of its key or, without one, of all its values.
func (s *alterationSearch) identity(row []any) uint64 {
	if !s.Counted() {
		return unalteredHash(s.keyOf(row))
	}
	var known []any
	for i := 1; i < len(row); i++ {
		if !s.Columns[i].added {
			known = append(known, row[i])
		}
	}
	return unalteredHash(known)
}

// unalteredHash returns a hash of values that no alteration changes.
func unalteredHash(values []any) uint64 {
	return hash(slicesx.Map(values, func(v any) any {
		text, isText := v.(string)
		switch {
		case !isText:
			return v
		case text == "":
			return nil
		}
		return lineEnds.Replace(jsonview.UnescapeFormula(text))
	}))
}

// take returns the stored row that a row of the file stands for, or nil. The keys =x and '=x have one identity, so the other
// values choose among several.
func (s *alterationSearch) take(row []any) []any {
	id := s.identity(row)
	candidates := s.stored[id]
	if len(candidates) == 0 {
		return nil
	}
	best := slices.IndexFunc(candidates, func(stored []any) bool { return s.Counted() || unalteredHash(stored) == unalteredHash(row) })
	if best < 0 {
		best = slices.IndexFunc(candidates, func(stored []any) bool { return hash(s.keyOf(stored)) == hash(s.keyOf(row)) })
	}
	best = max(best, 0)
	stored := candidates[best]
	s.stored[id] = slices.Delete(candidates, best, best+1)
	return stored
}

// addRow looks at the next row of the file.
func (s *alterationSearch) addRow(at int64, row []any) {
	stored := s.take(row)
	for _, i := range s.texts {
		var was any
		if stored != nil {
			was = stored[i]
		}
		s.compare(restoredCell{at: at, column: i}, row[i], was)

		text, _ := row[i].(string)
		s.keepsPadding = s.keepsPadding || strings.HasPrefix(text, "0") && zeroPadded().MatchString(text)
		if s.unpadded[i] == "" {
			s.unpadded[i] = s.padded[i][text]
		}
	}
}

// compare looks at a cell of the file. was is its stored value, or nil.
func (s *alterationSearch) compare(cell restoredCell, is, was any) {
	find := func(a alteration, text string) {
		cell.text = text
		s.found[a] = append(s.found[a], cell)
	}
	if is == nil {
		if was == "" && !s.Counted() { // byValues takes them for equal anyway
			find(droppedEmptyText, "")
		}
		return
	}

	text, _ := is.(string)
	old, _ := was.(string)
	if text == "" && !s.Columns[cell.column].filled {
		s.spared[droppedEmptyText]++
	}
	if strings.Contains(text, "\r") {
		s.spared[changedLineEnds]++
	}

	bare := jsonview.UnescapeFormula(text)
	wouldBeEscaped := jsonview.EscapeFormula(old) != old
	switch {
	case bare != text && jsonview.UnescapeFormula(old) == old: // a stored apostrophe belongs to its text
		find(escapedFormula, bare)
		if wouldBeEscaped {
			s.escapes++
		}
	case wouldBeEscaped && text == old:
		s.spared[escapedFormula]++
	}

	if lost := lineEnds.Replace(old); lost != old && (text == lost || bare == lost) {
		find(changedLineEnds, old)
	}
}

// shows reports whether the file has undergone an alteration. A person may have removed some of the apostrophes.
func (s *alterationSearch) shows(a alteration) bool {
	if a == escapedFormula {
		return s.escapes > 0 && s.escapes >= s.spared[a]
	}
	return len(s.found[a]) > 0 && s.spared[a] == 0
}

// restoreAltered reads the file after the stored rows were added to the search, and sets the cells that later readings restore.
func (f *File) restoreAltered(ctx context.Context, s *alterationSearch) error {
	s.restored = nil
	isSuspect := func(i int) bool { return s.Columns[i].seen.hasApostrophe || len(s.padded[i]) > 0 }
	if len(s.stored) == 0 && !slices.ContainsFunc(s.texts, isSuspect) {
		return nil
	}
	err := f.rows(ctx, s.Table, func(at int64, row []any) error {
		s.addRow(at, row)
		return nil
	})
	if err != nil {
		return err
	}

	s.restored = map[int64][]restoredCell{}
	for a := range alterations {
		if !s.shows(a) {
			continue
		}
		for _, cell := range s.found[a] {
			s.restored[cell.at] = append(s.restored[cell.at], cell)
		}
	}
	for _, note := range s.notes() {
		if !slices.Contains(f.Draft.Notes, note) { // a file can be planned several times
			f.Draft.Notes = append(f.Draft.Notes, note)
		}
	}
	return nil
}

// restore undoes the alterations in a row of the file.
func (t *Table) restore(at int64, row []any) {
	for _, cell := range t.restored[at] {
		row[cell.column] = cell.text
	}
}

// notes says what was undone, and what looks altered and was left.
func (s *alterationSearch) notes() (list []Note) {
	note := func(a alteration, format string) {
		first := s.found[a][0]
		cells := fmt.Sprintf("%s, first %s in %s %d", aergosql.Plural(len(s.found[a]), "cell"), s.Columns[first.column].Name, s.line, first.at)
		list = append(list, Note{What: s.Name, Text: fmt.Sprintf(format, cells)})
	}
	if s.shows(escapedFormula) {
		note(escapedFormula, "the apostrophe that a CSV download puts before formulas is removed (%s)")
	} else if len(s.found[escapedFormula]) > 0 {
		note(escapedFormula, "an apostrophe before a formula is stored, because no stored row shows that a CSV download has added it (%s)")
	}
	if s.shows(droppedEmptyText) {
		note(droppedEmptyText, "empty texts stay, because spreadsheets save them as empty cells (%s)")
	}
	if s.shows(changedLineEnds) {
		note(changedLineEnds, "texts stay if only their line ends differ, because spreadsheets change these (%s)")
	}

	for i, text := range s.unpadded {
		if text != "" && !s.keepsPadding {
			what := s.Name + "." + s.Columns[i].Name
			list = append(list, Note{What: what, Text: fmt.Sprintf("the file has %s without its leading zeros, as when a spreadsheet has opened a CSV; an xlsx export keeps them", short(text))})
		}
	}
	return list
}
