package analysis

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// copiesRows tells whether a statement of a MIGRATION only carries rows over to a new layout: INSERT INTO t (a, b) SELECT a, b FROM old.t.
func copiesRows(st ir.Statement) bool {
	if st.Query == nil {
		return false
	}
	w := wordsOf(st.Query.SQL)
	columns, _ := w.list(3)
	list := strings.Join(columns, " , ")
	return columns != nil && strings.Join(w, " ") == fmt.Sprintf("insert into %[1]s ( %[2]s ) select %[2]s from old . %[1]s", w.at(2), list)
}

// ChangedBy returns the first table of the call whose rows a MIGRATION block of a contract changes. A statement that only copies
// rows to a new layout changes none.
func (d *Dependencies) ChangedBy(contract string, m *ir.Migration) (table string, ok bool) {
	for _, w := range writesIn(wordsOfBody(slices.DeleteFunc(slices.Clone(m.Body), copiesRows))) {
		if d.tables[[2]string{contract, w.table}] {
			return w.table, true
		}
	}
	return "", false
}
