package adhoc

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/deployplan"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// A fill says how a MIGRATION computes the rows of a table from those of the active version.
type fill struct {
	before, after string            // the FROM clause, around the name of the schema that has the active version
	table         string            // the name that the FROM clause gives its rows
	values        map[string]string // an expression for each column by identity; the other columns get their defaults
	requires      []string          // the REQUIRE statements that come first
}

func (f fill) from(schema string) string { return f.before + aergosql.Name(schema) + f.after }

// newFill returns the fill that copies the rows of a table.
func newFill(old, new *ir.Table) fill {
	f := fill{after: "." + aergosql.Name(old.Name), table: old.Name, values: map[string]string{}}
	for _, c := range new.Columns {
		if was := ir.ColumnStoredAs(old, c.StoredAs()); was != nil {
			f.values[c.StoredAs()] = aergosql.Name(was.Name)
		}
	}
	return f
}

// value returns the expression for a column, or "" if it is new and gets NULL or a computed default.
func (f fill) value(c ir.Column) string {
	if value := f.values[c.StoredAs()]; value != "" || c.StoredDefault() == nil && !ir.ColumnStorage(&c).HasDefault {
		return value
	}
	return "CAST(" + sqlvalue.Literal(c.StoredDefault()) + " AS " + castType(c.Type) + ")"
}

// named returns a fill on whose rows an expression can use the present names of the table and of its columns.
func (f fill) named(t *ir.Table, expression string) fill {
	words := slicesx.Map(sqltext.Significant(expression), aergosql.NameOf)
	f.values = maps.Clone(f.values)
	stale := f.table != t.Name && slices.Contains(words, aergosql.Fold(t.Name)) || slices.ContainsFunc(t.Columns, func(c ir.Column) bool {
		return f.values[c.StoredAs()] != aergosql.Name(c.Name) && slices.Contains(words, aergosql.Fold(c.Name))
	})
	if !stale {
		return f
	}
	var list []string
	for _, c := range t.Columns {
		value := f.value(c)
		if value == "" && !isComputed(c) && slices.Contains(words, aergosql.Fold(c.Name)) {
			value = "CAST(NULL AS " + castType(c.Type) + ")" // the draft has added it
		}
		if value != "" {
			list, f.values[c.StoredAs()] = append(list, value+" AS "+aergosql.Name(c.Name)), aergosql.Name(c.Name)
		}
	}
	f.before, f.after, f.table = "(SELECT "+strings.Join(list, ", ")+" FROM "+f.before, f.after+") AS "+aergosql.Name(t.Name), t.Name
	return f
}

// isComputed reports whether a column gets a computed value if an INSERT leaves it out.
func isComputed(c ir.Column) bool {
	return c.Generated || c.HasComputedDefault()
}

// migration returns the statements of the MIGRATION that the draft needs, or "".
func (d Draft) migration() string {
	if d.edited.Dialect < 2 {
		return ""
	}
	var statements []string
	replaced := deployplan.RewritesRows(d.base, d.edited)
	for _, t := range d.edited.Tables {
		f, converted := d.fills[t.StoredAs()]
		switch empty := slices.Contains(replaced, t); {
		case !converted && !empty:
			continue
		case !converted:
			f = newFill(d.base.TableStoredAs(t.StoredAs()), t)
		case !empty:
			statements = append(statements, "DELETE FROM "+aergosql.Name(t.Name))
		}
		statements = append(statements, f.requires...)
		statements = append(statements, f.insert(t))
	}
	if statements == nil {
		return ""
	}
	return "\n  " + strings.Join(statements, ";\n  ") + ";\n"
}

// insert returns the statement that gives a table one row for each row of the active version.
func (f fill) insert(t *ir.Table) string {
	var names, values []string
	for _, c := range t.Columns {
		if value := f.value(c); value != "" && !c.Generated {
			names, values = append(names, c.Name), append(values, value)
		}
	}

	table, from := aergosql.Name(t.Name), f.from(ir.OldSchema)
	if names == nil { // no column is kept, and a SELECT cannot ask for a default
		return fmt.Sprintf("FOR kept IN (SELECT 1 AS one FROM %s) DO INSERT INTO %s (%s) VALUES (DEFAULT); END FOR", from, table, aergosql.Name(t.KeyNames()[0]))
	}
	return fmt.Sprintf("INSERT INTO %s (%s) SELECT %s FROM %s", table, aergosql.Names(names...), strings.Join(values, ", "), from)
}

// changeType reads TYPE name [USING expression].
func (a *alteration) changeType(t declaredTable, d sqltext.Definition) error {
	from := a.Next
	for !a.AtEnd() && !a.Sees("USING") {
		a.Next++
	}
	if a.Next == from {
		return a.expected("a type")
	}
	written, using := a.Between(from, a.Next), ""
	if a.Take("USING") {
		var err error
		if using, err = a.rest("an expression"); err != nil {
			return err
		}
	}
	declared := sqltext.NewEditor("statement", "(c "+written+")")
	convertTypes(declared, 0, len(declared.Tokens), a.dialect)
	written = strings.TrimSuffix(declared.Edited()[len("(c "):], ")")
	to, err := canonicalType(written)
	if err != nil {
		return a.fail(fault.InvalidSchema, a.Offset(from), "", "%w", err)
	}
	end := d.To
	if clauses := sqltext.Clauses(t.Source, d); len(clauses) > 0 {
		end = clauses[0].From
	}
	t.Replace(d.From+1, end, written)
	t.CutNote(d.From, d.To, sqltext.TypeNote)
	name := aergosql.NameOf(t.Val(d.From))
	t.cutTypeCheck(name)
	if ir.FindColumn(a.old.Table(a.object), name) == nil { // an earlier action of the statement has added it
		if err := a.compile(); err != nil {
			return err
		}
	}
	table := a.old.Table(a.object)
	column := *ir.FindColumn(table, name)
	if column.Generated && using != "" {
		return fault.New(fault.InvalidSchema, "Leave USING out.", "%s.%s is a generated column, so its expression gives its values", table.Name, column.Name)
	}
	if err := retypeRowActions(t.Editor, table, column, to); err != nil {
		return err
	}
	if column.Generated || using == "" && ir.Widens(column.Type, to) {
		return nil
	}
	t.cutClauses(d, sqltext.StoredDefault)
	c := conversion{table: table, column: column, to: to, using: using}
	if kind := sqlvalue.Of(to).Kind; kind != sqlvalue.Integer {
		c.scale = t.scale(d)
		t.removeUnit(d)
	}
	if c.scale > 0 {
		_, hasDefault := t.clause(d, sqltext.Default)
		if using == "" || hasDefault && column.Default != nil && column.Default != int64(0) {
			return c.needsUnit(a.contract, hasDefault)
		}
	}
	return a.convert(c)
}

// cutTypeCheck removes the CHECK that keeps a column within its type of PostgreSQL, if it has one. Its condition begins with the column.
func (t declaredTable) cutTypeCheck(column string) {
	_, byName := t.constraints()
	for _, c := range byName {
		isTypeCheck := c.Of.Constraint && c.Kind == sqltext.Check && sqltext.NotesIn(t.Source, c.From, c.To)[sqltext.TypeNote] != ""
		if isTypeCheck && aergosql.NameOf(t.Val(c.Body+2)) == column {
			t.cut([]sqltext.Constraint{c})
			return
		}
	}
}

// canonicalType returns the name of a type as Column.Type has it.
func canonicalType(written string) (string, error) {
	var words []string
	var numbers []int
	for _, word := range sqltext.Significant(written) {
		if n, err := strconv.Atoi(word); err == nil {
			numbers = append(numbers, n)
		} else if !strings.Contains("(,)", word) {
			words = append(words, unicode15.ToUpper(word))
		}
	}
	name := strings.Join(words, " ")
	t, err := sqlvalue.Declare(name, numbers...)
	if name == ir.FileType {
		return name, err
	}
	if err == nil && t.Kind == sqlvalue.Any {
		err = fmt.Errorf("%s is not a type", written)
	}
	return t.String(), err
}

// castType returns the type to which a value is cast for a column. A cast to VARCHAR(n) would cut a text that is too long.
func castType(column string) string {
	if sqlvalue.Of(column).Kind == sqlvalue.Text {
		return sqlvalue.Text.String()
	}
	return column
}

// A conversion gives the values of a column another type.
type conversion struct {
	table     *ir.Table
	column    ir.Column
	to, using string
	scale     int // of the unit comment that the column loses
}

// expressions returns the new value, and a condition that is true if that differs from the exact one. The condition is "" if the
// type takes a value as it is, or not at all.
func (c conversion) expressions() (value, inexact string) {
	name := aergosql.Name(c.column.Name)
	exact, from, to := name, sqlvalue.Of(c.column.Type).Kind, sqlvalue.Of(c.to)
	if c.using != "" {
		exact, from = c.using, sqlvalue.Any
	}
	numeric := to.Kind == sqlvalue.Integer && from != sqlvalue.Boolean || to.Kind == sqlvalue.Decimal
	value = "CAST(" + exact + " AS " + castType(c.to) + ")"
	if numeric && from != sqlvalue.Decimal {
		exact = "CAST(" + exact + " AS DECIMAL)"
	}
	if numeric && to.Kind == sqlvalue.Integer {
		value = "CAST(" + exact + " AS INTEGER)" // SQLite would read 'abc' as 0, and 1.5 as 1
	}
	switch {
	case c.scale > 0 && numeric:
		inexact = value + " * 1" + strings.Repeat("0", c.scale) + " IS NOT " + name
	case numeric && from == sqlvalue.Real:
		// A cast to DECIMAL keeps only 15 digits. The others may be the noise of a calculation, so they need not fit, but they stay if they do.
		allDigits := "CAST(CAST(" + name + " AS TEXT) AS DECIMAL)"
		losesSignificant := value + " <> " + exact
		value = "CAST(" + allDigits + " AS " + c.to + ")"
		inexact = value + " <> " + allDigits + " AND " + losesSignificant
	case numeric:
		inexact = value + " <> " + exact
	case to.Kind == sqlvalue.Text && to.Limited:
		inexact = fmt.Sprintf("length(%s) > %d", value, to.Size)
	case to.Kind == sqlvalue.Real && from == sqlvalue.Decimal, to.Kind == sqlvalue.Real && from == sqlvalue.Integer:
		inexact = "CAST(CAST(" + value + " AS TEXT) AS DECIMAL) <> " + name // the text has the shortest digits that give this REAL
	case isTemporal(to.Kind) && from == sqlvalue.Text:
		inexact = fmt.Sprintf("%s <> CAST(%s AS %s)", value, name, finest[to.Kind])
	case isTemporal(to.Kind) && isTemporal(from) && (to.Kind != sqlvalue.Time || !from.HasDay()):
		inexact = "CAST(" + value + " AS " + from.String() + ") <> " + name
	case isTemporal(to.Kind) && isTemporal(from): // a time of day never has the date
		inexact = name + " IS NOT NULL"
	}
	return value, inexact
}

// finest gives for each kind of date or time the kind that keeps all that a text for it can say.
var finest = map[sqlvalue.Kind]sqlvalue.Kind{
	sqlvalue.Date: sqlvalue.TimestampTZ, sqlvalue.Timestamp: sqlvalue.TimestampTZ, sqlvalue.TimestampTZ: sqlvalue.TimestampTZ,
	sqlvalue.Time: sqlvalue.Time, sqlvalue.Interval: sqlvalue.Interval,
}

func isTemporal(k sqlvalue.Kind) bool { return finest[k] != sqlvalue.Any }

// statement returns the ALTER TABLE that converts a column with a unit correctly.
func (c conversion) statement(contract string, withDefault bool) string {
	name, to := aergosql.Name(c.column.Name), c.to
	if t := sqlvalue.Of(to); t.Kind == sqlvalue.Decimal && t.Limited && t.Scale < c.scale {
		to = fmt.Sprintf("DECIMAL(%d,%d)", min(t.Size+c.scale-t.Scale, sqlvalue.MaxPrecision), c.scale)
	}
	divisor := " / 1" + strings.Repeat("0", c.scale) + ".0"
	action := "ALTER COLUMN " + name + " TYPE " + to + " USING " + name + divisor
	if n, _ := c.column.Default.(int64); n != 0 && withDefault {
		action = fmt.Sprintf("ALTER COLUMN %s DROP DEFAULT, %s, ALTER COLUMN %[1]s SET DEFAULT %[3]s", name, action, decimal.New(n, c.scale))
	}
	return "ALTER TABLE " + contract + "." + aergosql.Name(c.table.Name) + " " + action
}

func (c conversion) needsUnit(contract string, withDefault bool) error {
	return fault.New(fault.MigrationNeeded, c.statement(contract, withDefault), "%s.%s counts %s, so as %s its values, or its default, would be 1%s times too large",
		c.table.Name, c.column.Name, aergosql.Unit(c.scale), c.to, strings.Repeat("0", c.scale))
}

// convert adds a conversion to the fill of its table.
func (a *alteration) convert(c conversion) error {
	d := &a.draft
	if d.base == nil || d.base.TableStoredAs(c.table.StoredAs()) == nil {
		return nil // there are no rows yet
	}
	f, ok := d.fills[c.table.StoredAs()]
	if !ok {
		f = newFill(d.base.TableStoredAs(c.table.StoredAs()), c.table)
	}
	if f.value(c.column) == "" && c.using == "" {
		return nil // the column is new, and no row has a value for it
	}
	value, inexact := c.expressions()
	f = f.named(c.table, value+" "+inexact)
	if err := a.tryConversion(c, f, value, inexact); err != nil {
		return err
	}
	if inexact != "" { // the rows may change before the deploy runs
		f.requires = append(slices.Clip(f.requires), fmt.Sprintf("REQUIRE NOT EXISTS (SELECT 1 FROM %s WHERE %s) ELSE %s",
			f.from(ir.OldSchema), inexact, sqlvalue.Literal("a value of "+c.table.Name+"."+c.column.Name+" does not fit "+c.to)))
	}
	f.values[c.column.StoredAs()] = value
	if d.fills == nil {
		d.fills = map[string]fill{}
	}
	d.fills[c.table.StoredAs()] = f
	return nil
}

// tryConversion converts the stored values, to name the first row whose value does not fit.
func (a *alteration) tryConversion(c conversion, f fill, value, inexact string) error {
	fit, started, misfit := 0, false, false
	from := " FROM " + f.from(a.contract)
	cause := a.state.Query("SELECT "+value+", CASE WHEN "+cmp.Or(inexact, "0 = 1")+" THEN 1 ELSE 0 END"+from, func() { started = true }, func(row []any) bool {
		if misfit = row[1] == int64(1); !misfit {
			fit++
		}
		return !misfit
	})
	switch {
	case cause == nil && !misfit:
		return nil
	case cause != nil && (fault.Of(cause) == nil || fault.IsLocalFailure(cause)):
		return cause
	case !started:
		return fault.New(fault.Of(cause).ID, "Say with USING how to compute the new values.", "%s.%s cannot become %s like this: %w", c.table.Name, c.column.Name, c.to, cause)
	}
	var names, values []string
	for _, i := range append(slices.Clone(c.table.Key), ir.ColumnIndex(c.table, c.column.Name)) {
		names, values = append(names, c.table.Columns[i].Name), append(values, cmp.Or(f.value(c.table.Columns[i]), "NULL"))
	}
	err := a.state.Query(fmt.Sprintf("SELECT %s%s LIMIT 1 OFFSET %d", strings.Join(values, ", "), from, fit), func() {}, func(row []any) bool {
		values = slicesx.Map(row, func(v any) string { return shorten(sqlvalue.Literal(v)) })
		return false
	})
	if err != nil {
		return err
	}
	var key []string
	for i := range c.table.Key {
		key = append(key, names[i]+" = "+values[i])
	}
	next, why := "Correct the row, or say with USING what becomes of such values.", errors.New("its value would not stay exactly the same")
	if cause != nil {
		why = cause
	} else if c.scale > 0 {
		next, why = c.statement(a.contract, false), fmt.Errorf("it counts %s, and would become another amount", aergosql.Unit(c.scale))
	}
	return fault.New(fault.DeployBreaksConstraint, next, "%s.%s cannot become %s: the row with %s has %s, and %w",
		c.table.Name, c.column.Name, c.to, strings.Join(key, " and "), values[len(key)], why)
}

// shorten cuts a long value for a message.
func shorten(text string) string {
	if runes := []rune(text); len(runes) > 80 {
		return string(runes[:80]) + "…"
	}
	return text
}
