package effects

import (
	"fmt"

	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// errRedirected is the ErrUnreadable of a reference of the source that the target has redirected.
var errRedirected = fmt.Errorf("a foreign key refers to other columns: %w", tablerow.ErrUnreadable)

// absorbedColumn returns a column that an edit has changed from old to new, and in which the migration gives both rows the same value. It returns
// "" if there is none.
func (r *RowStates) absorbedColumn(old, new []any) string {
	if r.pair.Migration == nil || r.Base == nil || r.Theirs == nil {
		return ""
	}
	for i, from := range r.pair.Source {
		if from >= 0 && r.pair.IsConverted(i) && !sqlcontract.SameCell(old[from], new[from]) && sqlcontract.SameCell(r.Base[i], r.Theirs[i]) {
			return r.pair.Column(i).Name
		}
	}
	return ""
}

// ignoreConversion removes from the change of a row what only the migration would have done. A step that can be replayed runs after it.
// That does not hold once an earlier step has converted the row, because the two would then run on different sides of the migration.
func (r *RowStates) ignoreConversion() {
	for i := range r.Theirs {
		switch {
		case !r.pair.IsConverted(i):
		case r.Base != nil:
			r.Theirs[i] = r.Base[i]
		case r.Result != nil:
			r.Theirs[i] = r.Result[i]
		}
	}
}
