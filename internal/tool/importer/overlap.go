package importer

import (
	"cmp"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/tool/importoption"
	"github.com/aergo-git/aergo-git/internal/tool/tablefile"
	"github.com/aergo-git/aergo-git/repo"
)

// byValues matches the rows of a table whose key only counts them, such as the postings of bank statements. Each stored row stands for
// one equal row of the file, so of three equal payments in the file and two in the table, one is new.
//
// Equal rows may also be new ones, as in next month's payroll. They count as stored without a flag only if the file continues the
// table: see finish.
type byValues struct {
	*Table
	other  Other
	known  int                      // the number of columns that the stored rows have
	stored map[uint64][]numberedRow // by the hash of their values; a row that the file has is taken out

	day         func(row []any) string // "" if the row has no date
	first, last string                 // days of the file
	matched     int64
	matchedAt   int64 // the place of the first such row
}

type numberedRow struct {
	key   any // its number, or what the table has generated
	place int // in the order of the keys
	day   string
}

func matchByValues(r *repo.Repository, o LoadOptions, t *Table) (*byValues, error) {
	m := &byValues{Table: t, other: o.Other, stored: map[uint64][]numberedRow{}, day: t.dayReader()}
	m.known = len(slices.DeleteFunc(slices.Clone(t.Columns), func(c Column) bool { return c.added }))
	return m, t.beginNumbers(r, o.Branch)
}

// dayReader returns a function that gives the day in the first column with dates. In dialect 1 these are texts as the file writes them.
func (t *Table) dayReader() func(row []any) string {
	for i := 1; t.sheet != nil && i < len(t.Columns); i++ {
		c := &t.Columns[i]
		if c.added || c.field == absent || !c.kind().HasDay() && !t.sheet.HasDates(c.field) {
			continue
		}
		if n, err := t.sheet.Notation(c.field, tablefile.Want{Kind: sqlvalue.Date}); err == nil { // otherwise their order is not known
			return func(row []any) string {
				text, _ := row[i].(string)
				text = n.Read(tablefile.Field{Kind: tablefile.Untyped, Text: text}).Text
				return text[:min(len(text), len(time.DateOnly))]
			}
		}
	}
	return func([]any) string { return "" }
}

// sum returns the hash of a row's values. An empty text counts as NULL, because saving a file again turns one into the other.
func (m *byValues) sum(row []any) uint64 {
	return hash(slicesx.Map(row[1:m.known], func(v any) any {
		if v == "" {
			return nil
		}
		return v
	}))
}

func (m *byValues) addStored(row []any) {
	number, _ := row[0].(int64)
	m.Plan.useNumber(number)
	if sum := m.sum(row); m.other != Append {
		m.stored[sum] = append(m.stored[sum], numberedRow{row[0], m.Plan.storedRows, m.day(row)})
	}
}

func (m *byValues) match(at int64, row []any) (Fate, error) {
	var equal []numberedRow
	if len(m.stored) > 0 {
		if day := m.day(row); day != "" {
			m.first, m.last = min(cmp.Or(m.first, day), day), max(m.last, day)
		}
		sum := m.sum(row)
		if equal = m.stored[sum]; len(equal) > 0 {
			m.stored[sum] = equal[1:]
		}
	}
	if len(equal) == 0 {
		if !m.generatesKey() {
			row[0] = m.Plan.next + int64(len(m.Plan.fates)) - m.matched
		}
		return Inserted, nil
	}
	m.matched, m.matchedAt, row[0] = m.matched+1, cmp.Or(m.matchedAt, at), equal[0].key
	if slices.ContainsFunc(row[m.known:], func(v any) bool { return v != nil }) { // or the next file would not recognize the row
		m.Plan.numbers[len(m.Plan.fates)] = equal[0].key
		return Updated, nil
	}
	return Repeated, nil
}

// finish refuses a file that has some stored rows, and does not continue the table. A file with dates continues it if it has all stored
// rows of its period. So does any file that has all stored rows, or that begins with many of them, as after an interruption.
func (m *byValues) finish() error {
	var left []numberedRow
	inPeriod := 0
	for _, rows := range m.stored {
		for _, row := range rows {
			if left = append(left, row); m.first < row.day && row.day < m.last {
				inPeriod++
			}
		}
	}
	slices.SortFunc(left, func(a, b numberedRow) int { return cmp.Compare(a.place, b.place) })
	if m.other == Replace {
		for _, row := range left {
			m.Plan.Removed = append(m.Plan.Removed, []any{row.key})
		}
	}
	begins := int64(slices.Index(m.Plan.fates, Inserted)) == m.matched && (m.matched >= surelyEqual || m.first == "" && 2*m.matched > m.Rows)
	if m.other == Skip || m.other == Replace || m.matched == 0 || m.matched == m.Rows || len(left) == 0 || m.first != "" && inPeriod == 0 || begins {
		return nil
	}
	why := "no key or date shows whether they are the same ones"
	if inPeriod > 0 {
		why = "the file lacks " + aergosql.Plural(inPeriod, "stored row") + " from " + m.first + " to " + m.last + ", so it may be about something else"
	}
	next := fault.Advise(fault.Plain, "If they are the same, %s. To store all rows of the file as new ones, %s.",
		importoption.Of(importoption.Skip), importoption.Of(importoption.Append))
	return fault.Advised(fault.ImportRefused, next,
		"%s already has %s with the same values as in the file, first %s; %s", m.Name, aergosql.Plural(int(m.matched), "row"), m.place(m.matchedAt), why)
}
