package sqlcontract

import "strings"

// Additions gives the statements for Engine.Reshape that lead from one source of a contract to another: ALTER TABLE … ADD COLUMN,
// and CREATE. It gives nil if the sources differ in any other way than by new columns and by new objects at the end.
func Additions(contract, before, after string) (list []string) {
	was, is := statementOf(contract, before), statementOf(contract, after)
	for i, j := 0, 0; i < len(was.Tokens) || j < len(is.Tokens); {
		if j == len(is.Tokens) {
			return nil
		}
		_, end := is.statement(j)
		table := is.Has(j, "CREATE", "TABLE") && j+2 < end
		if i == len(was.Tokens) {
			text := is.between(j, end)
			if table {
				text = "CREATE TABLE " + contract + "." + is.between(j+2, end)
			} else if !is.Has(j, "CREATE") {
				return nil
			}
			list, j = append(list, text), end
			continue
		}
		_, to := was.statement(i)
		old, now := was.between(i, to), is.between(j, end)
		if table {
			for _, column := range newColumns(was.columnTexts(i, to), is.columnTexts(j, end)) {
				list = append(list, "ALTER TABLE "+contract+"."+is.Val(j+2)+" ADD COLUMN "+column)
				now = strings.Replace(now, ", "+column, "", 1)
			}
		}
		if now != old {
			return nil
		}
		i, j = to, end
	}
	return list
}

// between gives the text from one token to the one before another.
func (m *mender) between(from, to int) string {
	return m.Text[m.Tokens[from].Start:m.Tokens[to-1].End]
}

// columnTexts gives the texts of the columns of a CREATE TABLE between two tokens.
func (m *mender) columnTexts(from, to int) (columns []string) {
	for _, d := range definitions(m.Source, from, to) {
		if !d.constraint {
			columns = append(columns, m.between(d.from, d.to))
		}
	}
	return columns
}

func newColumns(before, after []string) []string { return after[min(len(before), len(after)):] }
