package plaindb

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// A Mismatch is a formula for which a file has another result than a connection computes, with the first such row.
type Mismatch struct {
	table   *Table
	formula formula
	row     string // its key, such as id=1; empty if SQLite does not tell
}

// String names the object and the row.
func (m Mismatch) String() string {
	if m.row == "" {
		return fmt.Sprintf("%s of table %q", m.formula, m.table.Name)
	}
	return fmt.Sprintf("%s for row %s of table %q", m.formula, m.row, m.table.Name)
}

// IsCheck reports whether the row fails a CHECK.
func (m Mismatch) IsCheck() bool { return m.formula.kind == checkConstraint }

// Remedy says how to change the database so that all releases of SQLite agree.
func (m Mismatch) Remedy() string {
	switch m.formula.kind {
	case storedColumn:
		return "Make the column VIRTUAL or an ordinary one, or change the row."
	case computedIndex:
		return "Drop the index, or index an ordinary column instead, or change the row."
	}
	return "Change the row, or remove the constraint."
}

// Repair returns the statement with which an application computes the formula again. It is empty for a CHECK.
func (m Mismatch) Repair() string {
	t := m.table
	switch m.formula.kind {
	case storedColumn: // any UPDATE computes all generated columns
		column := quote(t.Columns[slices.IndexFunc(t.Columns, func(c Column) bool { return !c.Generated })].Name)
		return fmt.Sprintf("UPDATE %s SET %s = %[2]s", quote(t.Name), column)
	case computedIndex:
		return "REINDEX " + quote(m.formula.name)
	}
	return ""
}

// Mismatches returns what the linked SQLite computes differently from the program that wrote the compared database. It passes over the rows
// that the old version has already, and reads no table without formulas.
func (c *Comparison) Mismatches() ([]Mismatch, error) {
	if c.found != nil {
		return c.found.mismatches, nil
	}
	if !c.HasDatabase() { // no other SQLite has computed anything
		return nil, nil
	}

	var list []Mismatch
	for _, t := range c.New.Tables {
		formulas := t.formulas
		if keys, areKnown := c.rowsToCheck(t); areKnown {
			var err error
			if formulas, err = t.doubtfulFormulas(c.conn, formulas, keys); err != nil {
				return nil, err
			}
		}
		found, err := t.mismatches(c.conn, formulas, c.Old.lacksRowOf(t))
		if err != nil {
			return nil, err
		}
		list = append(list, found...)
	}
	return list, nil
}

// rowsToCheck returns the state keys of all rows of a table in which a mismatch matters, if the pages of the file have shown them.
func (c *Comparison) rowsToCheck(t *Table) (keys [][]byte, areKnown bool) {
	keys, areKnown = c.changedKeys(t)
	return keys, areKnown && t.keeps(c.Old.Table(t.Name))
}

// doubtfulFormulas leaves out those formulas that have no mismatch in some rows. An index can be checked only as a whole.
func (t *Table) doubtfulFormulas(conn *sqlite.Conn, formulas []formula, keys [][]byte) (doubtful []formula, err error) {
	if len(keys) == 0 {
		return nil, nil
	}
	for _, f := range formulas {
		isDoubtful := f.isIndex()
		if !isDoubtful {
			if isDoubtful, err = t.hasMismatchIn(conn, f, keys); err != nil {
				return nil, judged(err, fmt.Sprintf("%s of table %q", f, t.Name))
			}
		}
		if isDoubtful {
			doubtful = append(doubtful, f)
		}
	}
	return doubtful, nil
}

// doubtfulSince is doubtfulFormulas for the rows that differ between two versions, if those are few. The table is that of the later one.
func (t *Table) doubtfulSince(from, to Version, conn *sqlite.Conn, formulas []formula) ([]formula, error) {
	if !t.keeps(from.Table(t.Name)) {
		return formulas, nil
	}
	isOrdinary, err := t.hasOrdinaryKey(conn)
	if err != nil || !isOrdinary {
		return formulas, err
	}

	var keys [][]byte
	err = prolly.Diff(from.Rows, to.Rows, t.Prefix, wire.KeyPrefixEnd(t.Prefix), func(key, _, _ []byte) error {
		if keys = append(keys, slices.Clone(key)); len(keys) > briefCost {
			return fault.ErrEnough
		}
		return nil
	})
	if err != nil {
		return formulas, fault.Enough(err)
	}
	return t.doubtfulFormulas(conn, formulas, keys)
}

// hasMismatchIn checks a CHECK or a stored column in some rows.
func (t *Table) hasMismatchIn(conn *sqlite.Conn, f formula, keys [][]byte) (bool, error) {
	if err := conn.AllowLegacySQL(); err != nil {
		return false, err
	}
	rows, err := t.fromWithKeyIndex(conn)
	if err != nil {
		return false, err
	}
	st, _, err := conn.Prepare("SELECT 1" + rows + t.whereKey() + " AND (" + t.mismatchCondition(f, rows) + ")")
	if err != nil {
		return false, err
	}
	defer st.Finalize()

	for _, key := range keys {
		if err := t.bindKey(st, key); err != nil {
			return false, err
		}
		if found, err := st.Exists(); err != nil || found {
			return found, err
		}
	}
	return false, nil
}

// ReplacedMismatches returns what the linked SQLite computes differently in the rows of a database that Writer.Update would replace.
// It would change their stored values, and miss their entries in an index.
func ReplacedMismatches(conn *sqlite.Conn, from, to Version) ([]Mismatch, error) {
	tables, err := to.rewrittenFormulaTables(from)
	if err != nil {
		return nil, err
	}

	var list []Mismatch
	for _, is := range tables {
		was := from.Table(is.Name)
		if was == nil {
			continue
		}
		lasting := slices.DeleteFunc(slices.Clone(was.formulas), func(f formula) bool { return !slices.ContainsFunc(is.formulas, f.equals) })
		lasting, err = is.doubtfulSince(from, to, conn, lasting)
		if err != nil {
			return nil, err
		}
		found, err := was.mismatches(conn, lasting, func(f formula, key, value []byte) (bool, error) {
			stored, exists, err := to.Rows.Hash(key)
			if err != nil {
				return false, err
			}
			if !exists {
				return f.kind == computedIndex && is.keeps(was), nil
			}
			return !is.keeps(was) || stored != prolly.HashValue(value), nil
		})
		if err != nil {
			return nil, err
		}
		list = append(list, found...)
	}
	return list, nil
}

// rewrittenFormulaTables returns the tables with formulas that Writer.Update writes to when it comes from another version.
func (v Version) rewrittenFormulaTables(from Version) ([]*Table, error) {
	var list []*Table
	for _, t := range v.Tables {
		if len(t.formulas) == 0 {
			continue
		}
		same, err := prolly.Same(from.Rows, v.Rows, t.Prefix, wire.KeyPrefixEnd(t.Prefix))
		if err != nil {
			return nil, err
		}
		if !same || !t.keeps(from.Table(t.Name)) {
			list = append(list, t)
		}
	}
	return list, nil
}

// A rowFilter reports whether a mismatch in a row matters.
type rowFilter func(f formula, key, value []byte) (bool, error)

// lacksRowOf selects the rows of a later version of a table that are new, changed, or subject to new formulas.
func (v Version) lacksRowOf(t *Table) rowFilter {
	return func(_ formula, key, value []byte) (bool, error) {
		if !t.keeps(v.Table(t.Name)) {
			return true, nil
		}
		stored, exists, err := v.Rows.Hash(key)
		return !exists || stored != prolly.HashValue(value), err
	}
}

// mismatches compares some formulas of the table with what a database has.
func (t *Table) mismatches(conn *sqlite.Conn, formulas []formula, matters rowFilter) ([]Mismatch, error) {
	if len(formulas) == 0 {
		return nil, nil
	}
	if err := conn.AllowLegacySQL(); err != nil {
		return nil, err
	}
	problems, err := t.indexProblems(conn, formulas)
	if err != nil {
		return nil, judged(err, fmt.Sprintf("table %q", t.Name))
	}

	var list []Mismatch
	for _, f := range formulas {
		if f.isWholeIndex() && len(problems) == 0 {
			continue
		}
		row, some, err := t.firstMismatch(conn, f, matters)
		if err != nil {
			return nil, judged(err, fmt.Sprintf("%s of table %q", f, t.Name))
		}

		isReported := f.kind == computedIndex && slices.ContainsFunc(problems, func(text string) bool { return strings.Contains(text+" ", "index "+f.name+" ") })
		if row != "" || isReported && !some {
			list = append(list, Mismatch{t, f, row})
		}
	}
	return list, nil
}

// indexProblems returns what PRAGMA integrity_check says about the table, if one of the formulas is an index of all rows. That check is
// faster than the search for the rows. But it names no keys, stops after 100 problems, and overlooks a surplus entry of a partial index.
func (t *Table) indexProblems(conn *sqlite.Conn, formulas []formula) (problems []string, err error) {
	if !slices.ContainsFunc(formulas, formula.isWholeIndex) {
		return nil, nil
	}
	err = conn.Each("PRAGMA main.integrity_check("+quote(t.Name)+")", func(row *sqlite.Stmt) error {
		if text := row.ColumnText(0); text != "ok" {
			problems = append(problems, text)
		}
		return nil
	})
	return problems, err
}

// firstMismatch returns the key of the first row that matters, or "". some reports whether any row has a mismatch.
func (t *Table) firstMismatch(conn *sqlite.Conn, f formula, matters rowFilter) (row string, some bool, err error) {
	rows, err := t.fromWithoutIndexes(conn)
	if err != nil {
		return "", false, err
	}

	r := rowReader{Table: t}
	err = conn.Each("SELECT "+t.stored()+rows+" WHERE "+t.mismatchCondition(f, rows), func(st *sqlite.Stmt) error {
		some = true
		if err := r.read(st); err != nil {
			return err
		}
		found, err := matters(f, r.key, r.value)
		if err != nil || !found {
			return err
		}
		row = t.keyText(st)
		return fault.ErrEnough
	})
	return row, some, fault.Enough(err)
}

// fromWithoutIndexes returns a FROM clause with which SQLite computes all expressions. Otherwise it may take them from an index.
func (t *Table) fromWithoutIndexes(conn *sqlite.Conn) (string, error) {
	if withoutRowid, _ := optionsOf(t.sql); !withoutRowid {
		return t.from() + " NOT INDEXED", nil
	}
	return t.fromWithKeyIndex(conn)
}

// fromWithKeyIndex returns a FROM clause with which SQLite uses no index but that of the key.
func (t *Table) fromWithKeyIndex(conn *sqlite.Conn) (string, error) {
	if t.KeyIsRowid() {
		return t.from() + " NOT INDEXED", nil
	}
	primary, err := t.primaryIndex(conn)
	return t.from() + " INDEXED BY " + quote(primary), err
}

// mismatchCondition selects the rows for which the database has another result than the formula. rows is from fromWithoutIndexes.
func (t *Table) mismatchCondition(f formula, rows string) string {
	switch f.kind {
	case checkConstraint:
		return "NOT (" + f.terms[0] + ")"
	case storedColumn:
		// The plus removes the affinity of the expression, so the comparison converts it as storing does, except for a REAL.
		differs := fmt.Sprintf("%s COLLATE BINARY IS NOT +(%s)", quote(f.name), f.terms[0])
		if t.Columns[t.column(f.name)].Type == affinity.Real {
			differs += fmt.Sprintf(" AND (typeof(%s) <> 'real' OR %[1]s IS NOT CAST((%s) AS REAL))", quote(f.name), f.terms[0])
		}
		return differs
	}

	var columns, keys []string
	for n, i := range t.Key {
		keys = append(keys, fmt.Sprint("aergo_key", n))
		columns = append(columns, quote(t.Columns[i].Name)+" AS "+keys[n])
	}
	for _, term := range f.terms {
		columns = append(columns, "(+("+term+")) COLLATE BINARY")
	}
	selection, where := "SELECT "+strings.Join(columns, ", "), ""
	if f.where != "" {
		where = " WHERE " + f.where
	}
	entries, computed := selection+t.from()+" INDEXED BY "+quote(f.name)+where, selection+rows+where
	return fmt.Sprintf("(%s) IN (SELECT %s FROM (%s EXCEPT %s) UNION ALL SELECT %[2]s FROM (%[4]s EXCEPT %[3]s))",
		t.list(t.Key, "", ","), strings.Join(keys, ","), entries, computed)
}

// keyText describes the key of a row that has the columns of Table.stored.
func (t *Table) keyText(row *sqlite.Stmt) string {
	var parts []string
	for n, i := range t.Key {
		value := row.Column(n)
		if _, isBlob := value.([]byte); isBlob {
			value = fmt.Sprintf("%.30x", value)
		}
		parts = append(parts, fmt.Sprintf("%s=%.60s", t.Columns[i].Name, fmt.Sprint(value)))
	}
	return strings.Join(parts, ", ")
}
