// Package importactions writes and recognises the actions that an import generates for a table: add_T, change_T, remove_T and load_T.
//
// The importer deploys and calls them. A merge must know them too, because nobody wrote their SQL: a call of load_T sets all columns of
// its rows, although its author has changed only some cells. ALTER TABLE writes them again for the changed table, unless somebody has
// edited them; see [Drafted].
package importactions

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// These statements write the rows of an import.
const (
	addStatement = `INSERT INTO {table} ({columns})
  VALUES ({values})`
	removeStatement = `DELETE FROM {table} WHERE {same key}`
	loadStatement   = `INSERT INTO {table} ({columns})
  SELECT {cells}
  FROM json_each(:rows) WHERE true
  ON CONFLICT ({key columns}) DO {on conflict}`
)

// These are the actions of a table's owner. Package text/template would keep the linker from dropping unused methods, in every program
// that embeds a ledger.
const (
	addAction = `
-- Add, change or remove one row of {name}. What change_{plain} is not given stays.
CREATE ACTION add_{plain}({add parameters}) OWNER AS
BEGIN
  ` + addStatement + `;
END;
`
	changeAction = `
CREATE ACTION change_{plain}({change parameters}) OWNER AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM {table} WHERE {same key}) ELSE '` + NoSuchRow + `';
  UPDATE {table} SET {given values}
  WHERE {same key};
END;
`
	removeAction = `
CREATE ACTION remove_{plain}({key parameters}) OWNER AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM {table} WHERE {same key}) ELSE '` + NoSuchRow + `';
  ` + removeStatement + `;
END;
`
	loadAction = `
-- Add many rows of {name}: a JSON array of rows, each an array{blobs}. Rows that are there stay, or change with update=1.
CREATE ACTION load_{plain}(:rows TEXT, :update INTEGER DEFAULT 0) OWNER AS
BEGIN
  ` + loadStatement + `;
END;
`
)

// RowsMark tells a merge that an import has made some row changes: their gas limit is the largest one, less RowsMark. No other writer
// chooses that limit.
const RowsMark = 1

// MaxParams is the largest number of arguments of an action.
const MaxParams = 64

// Table describes a table for its actions.
type Table struct {
	Name    string
	Columns []Column
	Suffix  string // follows the verb in the names of the actions; "" for the name of the table
}

// Column describes a column for the actions of its table.
type Column struct {
	Name    string
	Type    string
	NotNull bool
	InKey   bool
	Default any // its constant DEFAULT, or nil

	// Only for [Table.Statement]:
	IsOmitted bool // the statement does not write it, although the rows of load_T have a place for it

	// Only for [Drafted.Follow]:
	StoredAs string // identifies the column in all versions of the table
	IsFilled bool   // an INSERT that leaves the column out gives it a value

	parameter parameter // as an action declares it; the zero value stands for the usual one
}

// A parameter is the declaration with which an action takes the value of a column.
type parameter struct {
	name, typ  string
	isOptional bool
	hasDefault bool // without an argument, add_T stores the DEFAULT of the column
}

// declared returns the parameter for the column.
func (c Column) declared() parameter {
	if c.parameter.name != "" {
		return c.parameter
	}
	name := aergosql.Fold(c.Name)
	if strings.HasPrefix(name, "_") { // unlike a column, a parameter must begin with a letter
		name = "c" + name
	}
	return parameter{name: name, typ: c.Type, isOptional: !c.InKey && !c.NotNull}
}

// byVerb has the texts of the actions.
var byVerb = map[string]string{"add": addAction, "change": changeAction, "remove": removeAction, "load": loadAction}

// Actions gives the actions of the table. Without oneRow it gives only the action for many rows.
func (t Table) Actions(oneRow bool) string {
	_, others := t.split()
	text := ""
	if oneRow && len(t.Columns) <= MaxParams {
		text += addAction
		if len(others) > 0 {
			text += changeAction
		}
	}
	if oneRow {
		text += removeAction
	}
	return t.placeholders().Replace(text + loadAction)
}

// Statement returns what the action add_T, remove_T or load_T writes, as an ad-hoc statement for a contract. It has the parameters of the action.
func (t Table) Statement(contract, verb string) string {
	text := map[string]string{"add": addStatement, "remove": removeStatement, "load": loadStatement}[verb]
	return t.placeholders().Replace(strings.Replace(text, "{table}", aergosql.Name(contract)+".{table}", 1))
}

// action returns one action of the table.
func (t Table) action(verb string) Action {
	return In(t.placeholders().Replace(byVerb[verb]))[t.ActionName(verb)]
}

// split returns the columns of the key, and the others.
func (t Table) split() (keys, others []Column) {
	for _, c := range t.Columns {
		if c.InKey {
			keys = append(keys, c)
		} else {
			others = append(others, c)
		}
	}
	return keys, others
}

// placeholders fills in the texts of the actions.
func (t Table) placeholders() *strings.Replacer {
	keys, others := t.split()
	var sameKey []string
	for _, key := range keys {
		sameKey = append(sameKey, aergosql.Name(key.Name)+" = :"+key.declared().name)
	}
	blobs := ""
	if slices.ContainsFunc(t.Columns, func(c Column) bool { return c.Type == "BLOB" }) {
		blobs = ", BLOBs in hex"
	}
	onConflict := "NOTHING"
	if slices.ContainsFunc(others, func(c Column) bool { return !c.IsOmitted }) {
		onConflict = "UPDATE SET " + list(4, "NAME = excluded.NAME", others) + "\n  WHERE :update"
	}

	return strings.NewReplacer(
		"{name}", t.Name,
		"{plain}", t.suffix(),
		"{table}", aergosql.Name(t.Name),
		"{add parameters}", list(2, ":NAME TYPE OPTIONAL", t.Columns),
		"{change parameters}", list(2, ":NAME TYPE IFGIVEN", t.Columns),
		"{key parameters}", list(2, ":NAME TYPE", keys),
		"{columns}", list(4, "NAME", t.Columns),
		"{key columns}", list(4, "NAME", included(keys)),
		"{values}", list(4, ":NAME", t.Columns),
		"{given values}", list(4, "NAME = coalesce(:NAME, NAME)", others),
		"{cells}", list(4, "CELL", t.Columns),
		"{same key}", strings.Join(sameKey, " AND "),
		"{blobs}", blobs,
		"{on conflict}", onConflict,
	)
}

// included returns columns of which none is omitted.
func included(columns []Column) []Column {
	return slicesx.Map(columns, func(c Column) Column {
		c.IsOmitted = false
		return c
	})
}

// list formats each column that is not omitted with text and joins the results with commas, in lines of about 100 characters.
func list(indent int, text string, columns []Column) string {
	var b strings.Builder
	at := 0
	for i, c := range columns {
		if c.IsOmitted {
			continue
		}
		cell, optional, ifGiven := fmt.Sprintf("value ->> %d", i), " DEFAULT NULL", " DEFAULT NULL"
		switch kind := sqlvalue.Of(c.Type).Kind; kind {
		case sqlvalue.Integer, sqlvalue.Text:
		case sqlvalue.Blob:
			cell = "unhex(" + cell + ")"
		default:
			cell = fmt.Sprintf("CAST(%s AS %s)", cell, kind) // without the limits of the column, which may be widened
		}
		p := c.declared()
		if !p.isOptional {
			optional = ""
		}
		if p.hasDefault && c.Default != nil {
			optional = " DEFAULT " + sqlvalue.Literal(c.Default)
		}
		if c.InKey {
			ifGiven = ""
		}
		s := strings.NewReplacer(":NAME", ":"+p.name, "NAME", aergosql.Name(c.Name), "TYPE", p.typ, "CELL", cell, " OPTIONAL", optional, " IFGIVEN", ifGiven).Replace(text)
		switch {
		case b.Len() > 0 && at+len(s) > 100:
			b.WriteString(",\n" + strings.Repeat(" ", indent))
			at = indent
		case b.Len() > 0:
			b.WriteString(", ")
		}
		b.WriteString(s)
		at += len(s) + 2
	}
	return b.String()
}

// ActionName returns the name of the table's action for a verb.
func (t Table) ActionName(verb string) string { return verb + "_" + t.suffix() }

func (t Table) suffix() string { return cmp.Or(t.Suffix, aergosql.Fold(t.Name)) }

// LoadActionBeside returns load_T for the name of any action that an import generates for a table T.
func LoadActionBeside(action string) (load string, ok bool) {
	verb, suffix, _ := strings.Cut(action, "_")
	_, ok = byVerb[verb]
	return "load_" + suffix, ok
}
