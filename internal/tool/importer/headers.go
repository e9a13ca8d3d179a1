package importer

import (
	"slices"
	"strings"
	"unicode"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/headers"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/output/xlsx"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The contract keeps the header of each column in a comment, see package headers. This file writes these comments, and finds the
// columns of a later file by them.

// keptHeader returns as much of a header as a contract keeps. The bound leaves room in the source for the widest table of the dialect.
func keptHeader(header string, dialect int) string {
	most := aergosql.SourceLimit(dialect) / 2 / limitsOf(dialect).columns
	if len(header) <= most {
		return header
	}
	return strings.ToValidUTF8(header[:most], "") + "…"
}

// headerComment returns the comment with the header of a column, or "" if its name says the same. For a database, in which names
// are no prose, letter case and blanks make no difference.
func (c *Column) headerComment() string {
	switch {
	case c.field == numberOfRow, c.From == c.Name:
		return ""
	case c.header != "":
		return headers.Comment(c.header)
	case strings.NewReplacer(" ", "_", "-", "_").Replace(strings.ToLower(c.From)) == strings.TrimRight(c.Name, "_"):
		return ""
	}
	return headers.Comment(short(c.From))
}

// WithoutObviousHeaders returns a copy of the draft that lacks the headers which differ from their names only in letter case, blanks and hyphens.
func (d *Draft) WithoutObviousHeaders() *Draft {
	plain := *d
	plain.Tables = slicesx.Map(d.Tables, func(t *Table) *Table {
		table := *t
		table.Columns = slices.Clone(t.Columns)
		for i := range table.Columns {
			table.Columns[i].header = ""
		}
		return &table
	})
	return &plain
}

// withComments writes the headers and units of the columns that were added.
func (t *Table) withComments(source string) string {
	comments := map[string]string{}
	for _, c := range t.Columns {
		if c.added {
			c.unfilled = false // that comment is about the first file of a table
			comments[c.Name] = c.comment()
		}
	}
	return headers.Annotate(source, t.Name, comments)
}

// expects returns the function that tells whether a field of a file names a column of a deployed table.
func (s *sheetSource) expects(kept *sqlcontract.Table) func(field string) bool {
	stored, known := headers.Of(s.Deployed.Source, kept.Name), map[string]bool{}
	for _, c := range kept.Columns {
		known[plainName(c.Name)] = true
		if header := stored.Stored(c.Name); header != "" {
			known[plainName(header)] = true
		}
	}
	return func(field string) bool { return known[plainName(field)] }
}

// columnNames returns the names for the fields of a header. kept is the deployed table, or nil.
func (s *sheetSource) columnNames(d *Draft, t *Table, fields []string, kept *sqlcontract.Table) ([]string, error) {
	fields = slicesx.Map(fields, strings.TrimSpace)
	names := rename("column", fields...)
	var stored headers.Table
	if kept != nil {
		stored = headers.Of(s.Deployed.Source, kept.Name)
		matched, unclear := matchHeader(fields, kept, stored, d.Dialect)
		if unclear >= 0 {
			return nil, fault.New(fault.ImportMismatch, "Write the exact names of the table's columns into the header. To see them: aergo contract show "+d.Contract,
				"%q is the former header of one column of %s, and the name of another one", short(fields[unclear]), t.Name)
		}
		names = currentNames(kept, matched)
	}

	for i, field := range fields {
		deployed, what := columnNamed(kept, names[i]), t.Name+"."+names[i]
		if deployed == nil {
			if header := keptHeader(field, d.Dialect); header != field {
				d.note(what, "its header is too long, so the contract keeps only the first %d bytes", len(header)-len("…"))
			}
			continue
		}
		was := stored.Stored(deployed.Name)
		if field != deployed.Name && saysMoreThanName(was) && saysMoreThanName(field) && !isSameHeader(field, was, d.Dialect) {
			d.note(what, "gets the file's column %q, although its header is %q", short(field), short(was))
			continue
		}
		isRenamed := stored.IsRenamed(deployed.Name) || deployed.StoredAs() != deployed.Name
		if isRenamed && looseHeader(field) != looseHeader(deployed.Name) {
			d.note(what, "gets the file's column %q, which is its former name; the values are not converted, so check their unit", short(field))
		}
	}
	return names, nil
}

// tableOfCutSheet returns the only table whose name an export has cut to that of a sheet, or nil.
func tableOfCutSheet(c *sqlcontract.Contract, sheet string) *sqlcontract.Table {
	tables := slices.DeleteFunc(slices.Clone(c.Tables), func(t *sqlcontract.Table) bool { return !strings.HasPrefix(t.Name, sheet) })
	if len(sheet) != xlsx.MaxSheetName || len(tables) != 1 {
		return nil
	}
	return tables[0]
}

// A headerMatch gives the fields of a header to the columns of a deployed table.
type headerMatch struct {
	fields  []string
	table   *sqlcontract.Table
	stored  headers.Table
	dialect int

	columns []string // by field; "" if it has no column yet
}

// matchHeader returns the column of each field, or a name for a new one. After renames, a field can be the former header of one column and
// the name of another, so the reading wins that explains more fields. unclear is a field for which two readings are equally good, or -1.
func matchHeader(fields []string, table *sqlcontract.Table, stored headers.Table, dialect int) (names []string, unclear int) {
	begin := func() *headerMatch {
		m := &headerMatch{fields, table, stored, dialect, make([]string, len(fields))}
		m.bySuccessors()
		return m
	}
	present, former := begin(), begin()
	present.byPresentNames()
	former.byFormerHeaders()
	present, former = present.completed(), former.completed()

	best := begin().completed()
	for _, m := range []*headerMatch{present, former} {
		if m.deployed() > best.deployed() {
			best = m
		}
	}
	names = slicesx.Map(best.columns, best.draftName)
	if present.deployed() != best.deployed() || former.deployed() != best.deployed() {
		return names, -1
	}
	for i, field := range fields {
		isName := field == present.columns[i] // as in an export
		areDeployed := columnNamed(table, present.columns[i]) != nil && columnNamed(table, former.columns[i]) != nil
		if areDeployed && present.columns[i] != former.columns[i] && !isName {
			return names, i
		}
	}
	return names, -1
}

// bySuccessors matches the columns that were added under the former header of a renamed one.
func (m *headerMatch) bySuccessors() {
	isFormer := map[string]bool{}
	for _, c := range m.table.Columns {
		if m.stored.IsRenamed(c.Name) {
			isFormer[looseHeader(m.stored.Stored(c.Name))] = true
		}
	}
	m.pair(looseHeader, func(column string) string {
		if m.stored.Stored(column) != "" || !isFormer[looseHeader(column)] {
			return ""
		}
		return looseHeader(column)
	})
}

// byPresentNames matches the fields that are spellings of the names that renamed columns have now.
func (m *headerMatch) byPresentNames() {
	m.pair(looseHeader, func(column string) string {
		if !m.stored.IsRenamed(column) {
			return ""
		}
		return looseHeader(column)
	})
}

// byFormerHeaders matches the fields that were the headers of renamed columns.
func (m *headerMatch) byFormerHeaders() {
	m.pair(looseHeader, func(column string) string {
		if !m.stored.IsRenamed(column) {
			return ""
		}
		return looseHeader(m.stored.Stored(column))
	})
}

// completed returns a match of all fields. A field is a header, as in next month's file, or a name, as in an export. "margin" can be the
// header of one column and the name of another, so the reading wins that explains more fields.
func (m *headerMatch) completed() *headerMatch {
	other := *m
	other.columns = slices.Clone(m.columns)
	other.byName()
	other.byHeader(m.stored.Shown)

	m.byHeader(m.stored.Shown)
	m.byName()
	if other.matched() > m.matched() {
		m = &other
	}

	m.byHeader(m.stored.Stored) // of renamed columns
	m.pair(looseHeader, func(column string) string { return looseHeader(m.stored.Stored(column)) })
	m.byDerivedName()
	return m
}

// deployed returns the number of fields that have a column of the deployed table.
func (m *headerMatch) deployed() (n int) {
	for _, column := range m.columns {
		if columnNamed(m.table, column) != nil {
			n++
		}
	}
	return n
}

func (m *headerMatch) matched() int {
	return len(slices.DeleteFunc(slices.Clone(m.columns), func(column string) bool { return column == "" }))
}

func (m *headerMatch) byName() {
	same := func(text string) string { return text }
	m.pair(same, same)
}

// byHeader matches the fields that are the header of a column, also with the apostrophe that keeps an export's header from being a formula.
func (m *headerMatch) byHeader(headerOf func(column string) string) {
	escaped := func(column string) string { return jsonview.EscapeFormula(headerOf(column)) }
	m.pair(jsonview.EscapeFormula, escaped)
	m.pair(func(field string) string { return keptHeader(field, m.dialect) }, headerOf)
	m.pair(short, headerOf) // release 1.1 has kept less
}

// pair matches the open fields and columns that have the same key, in their order. If the file has a key more often than the table, it is
// not known which of the fields is new, so all stay open.
func (m *headerMatch) pair(keyOfField, keyOfColumn func(string) string) {
	taken := slicesx.Set(m.columns)
	columns, fields := map[string][]string{}, map[string][]int{}
	for _, c := range m.table.Columns {
		if !taken[c.Name] {
			key := keyOfColumn(c.Name)
			columns[key] = append(columns[key], c.Name)
		}
	}
	for i, field := range m.fields {
		if m.columns[i] == "" {
			key := keyOfField(field)
			fields[key] = append(fields[key], i)
		}
	}

	for key, places := range fields {
		if key == "" || len(places) > len(columns[key]) {
			continue
		}
		for n, i := range places {
			m.columns[i] = columns[key][n]
		}
	}
}

// byDerivedName gives each open field the name that a draft would derive from it, with the first number that suits it.
func (m *headerMatch) byDerivedName() {
	for i, field := range m.fields {
		if m.columns[i] != "" {
			continue
		}
		base := baseName("column", field, i)
		for n := 1; m.columns[i] == ""; n++ {
			name := numberedName(base, n)
			deployed := columnNamed(m.table, name)
			if deployed != nil {
				name = deployed.Name
			}
			if !slices.Contains(m.columns, name) && (deployed == nil || m.mayTake(name, field)) {
				m.columns[i] = name
			}
		}
	}
}

// mayTake reports whether a column may get a field that has its name only after both were simplified. A header may change from one file to
// the next, unless it is all that tells two columns apart, as with "Margin %" and "Margin $".
func (m *headerMatch) mayTake(column, field string) bool {
	header := m.stored.Shown(column)
	if header == column || isSameHeader(field, header, m.dialect) {
		return true
	}
	return !slices.ContainsFunc(m.table.Columns, func(other sqlcontract.Column) bool {
		isNumbered := other.Name == numberedName(column, 2) && m.stored.Stored(other.Name) == "" // release 1.1 kept no header of an added column
		return isNumbered || other.Name != column && plainName(m.stored.Shown(other.Name)) == plainName(header)
	})
}

// draftName returns what a draft calls a column: fullname for "fullName".
func (m *headerMatch) draftName(column string) string {
	if c := columnNamed(m.table, plainName(column)); c != nil && c.Name == column {
		return plainName(column)
	}
	return column
}

// isSameHeader reports whether a field of a file is a spelling of a stored header.
func isSameHeader(field, header string, dialect int) bool {
	isCut := keptHeader(field, dialect) == header || short(field) == header
	return isCut || field == jsonview.EscapeFormula(header) || looseHeader(field) == looseHeader(header)
}

// looseHeader returns what stays of a header if letter case, blanks and brackets do not matter.
func looseHeader(header string) string {
	if header == "" {
		return ""
	}
	return plainName(header) + cutEnd(header) + " " + signsOf(header)
}

func saysMoreThanName(header string) bool { return signsOf(header) != "" || cutEnd(header) != "" }

// signsOf returns the characters of a header that its name does not show, but for blanks and brackets.
func signsOf(header string) string {
	return strings.Map(func(r rune) rune {
		isInName := r <= unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsDigit(r))
		if isInName || unicode.IsSpace(r) || strings.ContainsRune("_()[]?", r) {
			return -1
		}
		return unicode.ToLower(r)
	}, header)
}
