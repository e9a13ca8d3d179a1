package tablerow

import "github.com/aergo-git/aergo-git/merge/model"

// InConflict returns a row with a conflict of the whole row.
func InConflict(row Row, kind model.Kind) Row {
	row.Conflicts = []model.Conflict{{Kind: kind, Column: model.WholeRow}}
	return row
}

// ColumnOf returns the name of the column of a conflict, or "" for the whole row.
func ColumnOf(row Row, c model.Conflict) string {
	if c.Column == model.WholeRow {
		return ""
	}
	return row.Table.Columns[row.Table.Values[c.Column]].Name
}

// ApplyChoice sets Merged as a choice for one conflict says.
func ApplyChoice(row *Row, c model.Conflict, choice model.Choice) {
	switch {
	case c.Column == model.WholeRow && choice.Take == model.Theirs:
		row.Merged = row.Theirs
	case choice.Take == model.Theirs:
		row.Merged[c.Column] = row.Theirs[c.Column]
	case choice.Take == model.Value:
		row.Merged[c.Column] = choice.Value
	}
}
