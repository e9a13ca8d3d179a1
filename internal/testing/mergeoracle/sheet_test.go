package mergeoracle

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// filler is the default of a column that was added with NOT NULL. It is no token.
const filler = "none"

// A sheet is the table t as a branch shows it, or as an author wants it.
type sheet struct {
	headings []heading // without the key
	lines    []line

	// These tell that actions use the table, which keeps people from dropping what the actions name.
	hasLoad, hasTake bool
}

// A heading is a column as a sheet has it.
type heading struct {
	*column
	name     string
	required bool
}

// A line is a row as a sheet has it. NULL is the empty text.
type line struct {
	*row
	cells map[*column]string
}

func (s sheet) clone() sheet {
	s.headings = slices.Clone(s.headings)
	s.lines = slices.Clone(s.lines)
	for i := range s.lines {
		s.lines[i].cells = maps.Clone(s.lines[i].cells)
	}
	return s
}

func (s sheet) hasSchemaOf(other sheet) bool {
	return slices.Equal(s.headings, other.headings) && s.hasLoad == other.hasLoad
}

func (s sheet) hasColumn(c *column) bool {
	return slices.ContainsFunc(s.headings, func(h heading) bool { return h.column == c })
}

func (s sheet) lineAt(key int) (line, bool) {
	for _, l := range s.lines {
		if l.key == key {
			return l, true
		}
	}
	return line{}, false
}

func (s sheet) lineOf(r *row) (line, bool) {
	l, found := s.lineAt(r.key)
	return l, found && l.row == r
}

func (s sheet) hasRow(r *row) bool {
	_, found := s.lineOf(r)
	return found
}

// hasTwinColumns reports whether two columns have one identity, as they do in the middle of a move.
func (s sheet) hasTwinColumns() bool {
	seen := map[*column]bool{}
	for _, h := range s.headings {
		seen[h.column] = true
	}
	return len(seen) < len(s.headings)
}

// claims returns all that the sheet says, apart from computed values.
func (s sheet) claims() []claim {
	var all []claim
	for _, h := range s.headings {
		all = append(all, claim{slot: slot{column: h.column}})
		all = append(all, claim{slot{nil, h.column, isNamed}, h.name})
		if h.required {
			all = append(all, claim{slot: slot{nil, h.column, isRequired}})
		}
	}

	for _, l := range s.lines {
		all = append(all, claim{slot: slot{row: l.row}})
		for _, h := range s.headings {
			if h.kind == tokenColumn && isToken(l.cells[h.column]) {
				all = append(all, claim{slot{l.row, h.column, holds}, l.cells[h.column]})
			}
		}
	}
	return all
}

func isToken(value string) bool {
	return value != "" && value != filler
}

// stepOf returns the step that has written a token such as a-12-1, and 0 for any other value.
func stepOf(value string) int {
	parts := strings.Split(value, "-")
	if len(parts) != 3 {
		return 0
	}
	return number(parts[1])
}

// csv returns the sheet as a file.
func (s sheet) csv() string {
	var text strings.Builder
	fmt.Fprintln(&text, strings.Join(s.names(), ","))
	for _, l := range s.lines {
		values := []string{strconv.Itoa(l.key)}
		for _, h := range s.headings {
			values = append(values, l.cells[h.column])
		}
		fmt.Fprintln(&text, strings.Join(values, ","))
	}
	return text.String()
}

// names returns the names of all columns, including the key.
func (s sheet) names() []string {
	names := []string{"id"}
	for _, h := range s.headings {
		names = append(names, h.name)
	}
	return names
}

// definition returns the columns as CREATE TABLE declares them.
func (s sheet) definition() string {
	declared := []string{"id INTEGER PRIMARY KEY"}
	for _, h := range s.headings {
		declared = append(declared, h.definition())
	}
	return strings.Join(declared, ", ")
}

func (h heading) definition() string {
	switch {
	case h.isNumber():
		return h.name + " INTEGER"
	case h.required:
		return h.name + " TEXT NOT NULL DEFAULT '" + filler + "'"
	}
	return h.name + " TEXT"
}

func (c *column) isNumber() bool {
	return c.kind == counterColumn || c.kind == priceColumn
}

// literal returns a value of the column in SQL.
func (c *column) literal(value string) string {
	switch {
	case value == "":
		return "NULL"
	case c.isNumber():
		return value
	}
	return "'" + value + "'"
}

// identities has all rows and columns of a history.
type identities struct {
	rows    map[string]*row    // by tag
	columns map[string]*column // by stem
}

func newIdentities() identities {
	ids := identities{rows: map[string]*row{}, columns: map[string]*column{}}
	ids.addColumn("tag", tagColumn)
	ids.addColumn("n", counterColumn)
	ids.addColumn("price", priceColumn)
	ids.addColumn("currency", markerColumn)
	ids.addColumn("note", tokenColumn).shared = true
	return ids
}

func (ids identities) addColumn(stem string, kind columnKind) *column {
	ids.columns[stem] = &column{stem: stem, kind: kind}
	return ids.columns[stem]
}

// columnNamed returns nil for the key, and for a column that nobody has made.
func (ids identities) columnNamed(name string) *column {
	stem, _, _ := strings.Cut(name, "_")
	return ids.columns[stem]
}
