// Package importactions writes and recognises the actions that an import generates for a table: add_T, change_T, remove_T and load_T.
//
// The importer deploys and calls them. A merge must know them too, because nobody wrote their SQL: a call of load_T sets all columns of
// its rows, although its author has changed only some cells.
package importactions

import (
	"fmt"
	"slices"
	"strings"
	"text/template"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// ownerActions writes the actions of a table's owner: three for one row, as far as an action may have so many parameters, and
// one for many rows.
var ownerActions = template.Must(template.New("").Funcs(template.FuncMap{"list": list, "sql": aergosql.Name, "param": aergosql.Fold}).Parse(`
{{- define "same"}}{{range $i, $key := .}}{{if $i}} AND {{end}}{{sql $key.Name}} = :{{param $key.Name}}{{end}}{{end}}
{{- if .OneRow}}
-- Add, change or remove one row of {{.Name}}. What change_{{.Plain}} is not given stays.
CREATE ACTION add_{{.Plain}}({{list 2 ":NAME TYPE OPTIONAL" .All}}) OWNER AS
BEGIN
  INSERT INTO {{sql .Name}} ({{list 4 "NAME" .All}})
  VALUES ({{list 4 ":NAME" .All}});
END;
{{if .Others}}
CREATE ACTION change_{{.Plain}}({{list 2 ":NAME TYPE IFGIVEN" .All}}) OWNER AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM {{sql .Name}} WHERE {{template "same" .Keys}}) ELSE 'there is no such row';
  UPDATE {{sql .Name}} SET {{list 4 "NAME = coalesce(:NAME, NAME)" .Others}}
  WHERE {{template "same" .Keys}};
END;
{{end}}{{end}}{{if .Removes}}
CREATE ACTION remove_{{.Plain}}({{list 2 ":NAME TYPE" .Keys}}) OWNER AS
BEGIN
  REQUIRE EXISTS (SELECT 1 FROM {{sql .Name}} WHERE {{template "same" .Keys}}) ELSE 'there is no such row';
  DELETE FROM {{sql .Name}} WHERE {{template "same" .Keys}};
END;
{{end}}
-- Add many rows of {{.Name}}: a JSON array of rows, each an array{{if .Blobs}}, BLOBs in hex{{end}}. Rows that are there stay, or change with update=1.
CREATE ACTION load_{{.Plain}}(:rows TEXT, :update INTEGER DEFAULT 0) OWNER AS
BEGIN
  INSERT INTO {{sql .Name}} ({{list 4 "NAME" .All}})
  SELECT {{list 4 "CELL" .All}}
  FROM json_each(:rows) WHERE true
  ON CONFLICT ({{list 4 "NAME" .Keys}}) DO {{if .Others}}UPDATE SET {{list 4 "NAME = excluded.NAME" .Others}}
  WHERE :update{{else}}NOTHING{{end}};
END;
`))

// MaxParams is the largest number of arguments of an action.
const MaxParams = 64

// Table describes a table for its actions.
type Table struct {
	Name    string
	Columns []Column
}

// Column describes a column for the actions of its table.
type Column struct {
	Name    string
	Type    string
	NotNull bool
	InKey   bool
}

// Actions gives the actions of the table. Without oneRow it gives only the action for many rows.
func (t Table) Actions(oneRow bool) string {
	var keys, others []Column
	for _, c := range t.Columns {
		if c.InKey {
			keys = append(keys, c)
		} else {
			others = append(others, c)
		}
	}
	var b strings.Builder
	if err := ownerActions.Execute(&b, map[string]any{
		"Name": t.Name, "Plain": aergosql.Fold(t.Name), "Removes": oneRow, "All": t.Columns, "Keys": keys, "Others": others, "OneRow": oneRow && len(t.Columns) <= MaxParams,
		"Blobs": slices.ContainsFunc(t.Columns, func(c Column) bool { return c.Type == "BLOB" }),
	}); err != nil {
		panic(err) // the template does not fit its data
	}
	return b.String()
}

// list formats each column with text and joins the results with commas, in lines of about 100 characters.
func list(indent int, text string, columns []Column) string {
	var b strings.Builder
	at := 0
	for i, c := range columns {
		cell, optional, ifGiven := fmt.Sprintf("value ->> %d", i), " DEFAULT NULL", " DEFAULT NULL"
		switch kind := sqlvalue.Of(c.Type).Kind; kind {
		case sqlvalue.Integer, sqlvalue.Text:
		case sqlvalue.Blob:
			cell = "unhex(" + cell + ")"
		default:
			cell = fmt.Sprintf("CAST(%s AS %s)", cell, kind) // without the limits of the column, which may be widened
		}
		if c.InKey || c.NotNull {
			optional = ""
		}
		if c.InKey {
			ifGiven = ""
		}
		s := strings.NewReplacer(":NAME", ":"+aergosql.Fold(c.Name), "NAME", aergosql.Name(c.Name), "TYPE", c.Type, "CELL", cell, " OPTIONAL", optional, " IFGIVEN", ifGiven).Replace(text)
		switch {
		case i > 0 && at+len(s) > 100:
			b.WriteString(",\n" + strings.Repeat(" ", indent))
			at = indent
		case i > 0:
			b.WriteString(", ")
		}
		b.WriteString(s)
		at += len(s) + 2
	}
	return b.String()
}

// ActionName returns the name of the table's action for a verb.
func (t Table) ActionName(verb string) string { return verb + "_" + aergosql.Fold(t.Name) }
