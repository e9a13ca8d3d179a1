package statetable

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// The plan of a search has these parts:
//
//	the letters for the key | the equalities for a hash index, as in PlanTerms | the contract | the table's name in SQLite
//
// The last two are there only if the key does not narrow the search to the rows that the query wants.
const planSeparator = "\x01"

// BestIndex implements [sqlite.Table].
func (t *virtualTable) BestIndex(info *sqlite.IndexInfo) error {
	t.planKey(info)
	if info.Unique {
		return nil
	}

	isNarrow := isServedByKey(info)
	info.IdxStr += planSeparator + t.planEqualities(info)
	if !isNarrow {
		info.IdxStr += planSeparator + t.Contract + planSeparator + t.name
	}
	return nil
}

// isServedByKey reports whether a plan of planKey leaves nothing to filter or sort, and reads only a part of the table.
func isServedByKey(info *sqlite.IndexInfo) bool {
	isBounded := false
	for _, k := range info.Constraints {
		switch {
		case k.ArgIndex > 0 || k.Op == sqlite.RowLimit:
			isBounded = true
		case k.Usable && k.Op != sqlite.RowOffset:
			return false
		}
	}
	return isBounded && (len(info.OrderBy) == 0 || info.OrderByConsumed)
}

// planEqualities passes the equalities that the key does not serve to Filter, and returns their plan.
func (t *virtualTable) planEqualities(info *sqlite.IndexInfo) string {
	var plan []rune
	arguments := len(info.IdxStr)
	for i := range info.Constraints {
		k := &info.Constraints[i]
		if k.ArgIndex > 0 || k.Op != sqlite.EQ || !isBinary(k) || k.Column < 0 {
			continue
		}
		if k.IsList { // the rows would come in the order of the list, and no longer in that of the key
			continue
		}
		arguments++
		k.ArgIndex = arguments
		plan = append(plan, planBase+rune(k.Column), planBase+rune(k.Op))
	}

	if plan != nil { // SQLite prefers a plan that needs no value of another table, unless it costs more
		info.EstimatedCost *= 0.75
	}
	return string(plan)
}

// A Scan is a table in which a statement may read far more rows than an index would.
type Scan struct {
	Contract string
	Table    string // its name in SQLite
}

// Scans returns the scans of a Reader's virtual tables in a statement.
func Scans(st *sqlite.Stmt) []Scan {
	var scans []Scan
	for _, plan := range st.VirtualPlans() {
		parts := strings.Split(plan, planSeparator)
		if len(parts) != 4 {
			continue
		}
		if scan := (Scan{parts[2], parts[3]}); !slices.Contains(scans, scan) {
			scans = append(scans, scan)
		}
	}
	return scans
}
