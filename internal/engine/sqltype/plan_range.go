package sqltype

import (
	"slices"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// SQLite assumes that a range with two ends has one row in 64, and a range with one end one row in 4. It then rather reads the whole
// table in a useful order. But "since yesterday" is as narrow as any range, and to search an index for a wide range costs only a few
// times more than a scan. So a range with one end gets the same estimate.

const (
	rangeShare     = 1.0 / 64
	openRangeShare = 1.0 / 4
	// minRangeRows keeps the estimate above the number of rows for which SQLite would scan a joined table again for each.
	minRangeRows = 200
)

func (s *survey) narrowOpenRanges() {
	for _, a := range s.arms {
		if wantedRows(a.query) > 0 && a.groups == nil { // reading in the wanted order may end early
			continue
		}
		terms := a.innerTerms()
		for _, term := range terms {
			column, isRange := s.rangeColumn(term)
			if !isRange {
				continue
			}
			hasOtherEnd := slices.ContainsFunc(terms, func(other *expr) bool {
				c, is := s.rangeColumn(other)
				return is && other != term && c == column
			})
			if !hasOtherEnd {
				s.narrow(term, column)
			}
		}
	}
}

// rangeColumn returns the column that a term compares with a value that depends on no row.
func (s *survey) rangeColumn(term *expr) (column columnRead, is bool) {
	for i := 0; term.isOperator("<", "<=", ">", ">=") && i < 2; i++ {
		side, bound := term.args[i].withoutCollation(), term.args[1-i]
		readsRow := slices.ContainsFunc(bound.reads, func(r columnRead) bool { return !bound.contains(r.table.source.span) })
		if s.isColumn(side) && !readsRow {
			return side.reads[0], true
		}
	}
	return column, false
}

func (s *survey) narrow(term *expr, column columnRead) {
	table, name := originOf(column)
	if table == nil || s.statisticsOf(table) == nil {
		return
	}
	statistics := s.statisticsOf(table)
	isIndexed := slices.ContainsFunc(statistics.Indexes, func(x sqlite.IndexStatistics) bool {
		return !x.Primary && isNamed(x.Columns[0], name)
	})

	share := max(rangeShare, minRangeRows/float64(max(statistics.Rows, 1)))
	if isIndexed && share < openRangeShare {
		s.surround(term.span, " likelihood(", ", "+strconv.FormatFloat(share, 'f', 4, 64)+") ")
	}
}
