package mergeoracle

import (
	"context"
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"strings"
)

// The tables of the application. Each has a tag that identifies the row, the columns a and b with tokens, and a price.
const (
	customerTable = "customer" // INTEGER PRIMARY KEY, whose keys SQLite reuses
	billTable     = "bill"     // refers to a customer
	noteTable     = "note"     // a text key
	placeTable    = "place"    // may have an R-tree
	logTable      = "log"      // no key
)

// An application has one tracked file, which it edits and judges with the machine's sqlite3.
type application struct {
	dir    string
	tables []string

	autoincrement bool // of bill and place
	hasIndexes    bool // triggers keep a full-text index of customer, one with its own content of note, and an R-tree of place
}

const fileName = "app.db"

// keyOf returns the declaration of a table's key, or "".
func (app application) keyOf(table string) string {
	switch {
	case table == logTable:
		return ""
	case table == noteTable:
		return "id TEXT PRIMARY KEY"
	case table != customerTable && app.autoincrement:
		return "id INTEGER PRIMARY KEY AUTOINCREMENT"
	}
	return "id INTEGER PRIMARY KEY"
}

// virtualTables has the index of each table that may have one.
var virtualTables = map[string]string{
	customerTable: "CREATE VIRTUAL TABLE names USING fts5(a, content=customer, content_rowid=id);",
	noteTable:     "CREATE VIRTUAL TABLE words USING fts5(a);",
	placeTable:    "CREATE VIRTUAL TABLE box USING rtree(id, low, high);",
}

// indexing has, for each table with an index, the indexed column and the statements that add and remove a row.
var indexing = map[string]struct{ column, add, remove string }{
	customerTable: {"a", "INSERT INTO names (rowid, a) VALUES (new.id, new.a);", "INSERT INTO names (names, rowid, a) VALUES ('delete', old.id, old.a);"},
	noteTable:     {"a", "INSERT INTO words (rowid, a) VALUES (new.rowid, new.a);", "DELETE FROM words WHERE rowid = old.rowid;"},
	placeTable:    {priceName, "INSERT INTO box VALUES (new.id, new.price, new.price);", "DELETE FROM box WHERE id = old.id;"},
}

func (app application) isIndexed(table string) bool {
	return app.hasIndexes && virtualTables[table] != ""
}

// dependentsOf returns the SQL of the indexes and triggers of a table that has a name.
func (app application) dependentsOf(table, name string) string {
	if table == billTable {
		return fmt.Sprintf("CREATE INDEX by_parent ON %s (parent);", name)
	}
	if !app.isIndexed(table) {
		return ""
	}
	x := indexing[table]
	return fmt.Sprintf("CREATE TRIGGER added_%[1]s AFTER INSERT ON %[2]s BEGIN %[4]s END; "+
		"CREATE TRIGGER changed_%[1]s AFTER UPDATE OF %[3]s ON %[2]s BEGIN %[5]s %[4]s END; "+
		"CREATE TRIGGER removed_%[1]s AFTER DELETE ON %[2]s BEGIN %[5]s END;", table, name, x.column, x.add, x.remove)
}

// readScript lets sqlite3 write the queries for the tables as they are called now, and run them. Each line of the output has a table, a
// column, and for a cell also the rowid, the tag and the value. Any other line is a flaw.
const readScript = `
CREATE TEMP VIEW used AS SELECT name FROM main.sqlite_schema t WHERE type = 'table' AND EXISTS (SELECT 1 FROM pragma_table_info(t.name) WHERE name = 'tag');
.output queries.sql
SELECT printf('CREATE TEMP VIEW now_%s AS SELECT rowid AS number, * FROM %s;', rtrim(name, '_0123456789'), name) FROM used;
SELECT printf('SELECT %Q, %Q; SELECT %Q, %Q, rowid, tag, %s FROM %s;', t.name, c.name, t.name, c.name, c.name, t.name)
  FROM used t, pragma_table_info(t.name) c WHERE c.name != 'id';
.output
.read queries.sql
SELECT 'integrity: ' || integrity_check FROM pragma_integrity_check WHERE integrity_check != 'ok';
SELECT 'a row of ' || "table" || ' has no parent' FROM pragma_foreign_key_check;
`

// searchScripts compare what each index finds with a scan.
var searchScripts = map[string]string{
	customerTable: fullTextScript("names", customerTable),
	noteTable:     fullTextScript("words", noteTable) + sameRowsScript("the content of words", "SELECT rowid, a FROM words", "SELECT number, a FROM now_note"),
	placeTable: "SELECT 'box is damaged' WHERE rtreecheck('box') != 'ok';\n" +
		sameRowsScript("box", "SELECT id, low FROM box WHERE low > 0", "SELECT number, price FROM now_place"),
}

func fullTextScript(index, table string) string {
	scan := "SELECT number, a FROM now_" + table
	search := fmt.Sprintf("SELECT %[1]s.rowid, t.a FROM now_%[2]s t CROSS JOIN %[1]s WHERE %[1]s MATCH t.a", index, table)
	return fmt.Sprintf("CREATE VIRTUAL TABLE temp.all_%[1]s USING fts5vocab(main, %[1]s, instance);\n", index) +
		sameRowsScript("the terms of "+index, "SELECT doc, term FROM all_"+index, scan) + sameRowsScript("a search in "+index, search, scan)
}

func sameRowsScript(what, search, scan string) string {
	return fmt.Sprintf("SELECT 'a scan differs from %s' WHERE EXISTS (%[2]s EXCEPT %[3]s) OR EXISTS (%[3]s EXCEPT %[2]s);\n", what, search, scan)
}

// run runs SQL, which may be empty, and then reads and checks the file. It starts one process.
func (app application) run(ctx context.Context, sql string) (fileContent, error) {
	script := "PRAGMA synchronous = OFF;\n" + sql + readScript
	for _, table := range app.tables {
		if app.isIndexed(table) {
			script += searchScripts[table]
		}
	}

	cmd := exec.CommandContext(ctx, "sqlite3", "-bail", "-init", "/dev/null", "-list", fileName)
	cmd.Dir, cmd.Stdin = app.dir, strings.NewReader(script)
	output, err := cmd.CombinedOutput()
	if err != nil {
		lines := strings.Split(strings.TrimSpace(string(output)), "\n")
		return fileContent{}, failf(brokenFile, "sqlite3: %v: %q", err, slices.DeleteFunc(lines, func(line string) bool { return strings.Contains(line, "|") }))
	}
	return parseContent(string(output))
}

// fileContent is what sqlite3 finds in a file.
type fileContent struct {
	values  map[spot]string   // without the cells that are NULL
	numbers map[string]string // the rowids, by tag
}

// identityOf returns the name that a table or a column had first. A rename appends to it.
func identityOf(name string) string {
	first, _, _ := strings.Cut(name, "_")
	return first
}

// doubled is the error for a row or a column that a file has twice.
type doubled struct{ at spot }

func (d doubled) Error() string { return d.Unwrap().Error() }
func (d doubled) Unwrap() error { return failf(brokenTable, "the file has %s twice", d.at) }

func parseContent(output string) (fileContent, error) {
	f := fileContent{values: map[spot]string{}, numbers: map[string]string{}}
	customers := map[string]string{}
	for line := range strings.Lines(output) {
		fields := strings.Split(strings.TrimSuffix(line, "\n"), "|")
		if len(fields) != 2 && len(fields) != 5 {
			return f, failf(brokenFile, "%s", strings.TrimSpace(line))
		}

		at, value := spot{table: identityOf(fields[0]), column: identityOf(fields[1])}, fields[1]
		f.values[spot{table: at.table}] = fields[0]
		if len(fields) == 5 {
			at.row, value = fields[3], fields[4]
			f.numbers[at.row] = fields[2]
		}
		if f.has(at) {
			return f, doubled{at}
		}
		if value != "" {
			f.values[at] = value
		}
		if at.table == customerTable && at.row != "" {
			customers[f.numbers[at.row]] = at.row
		}
	}

	for _, row := range f.rows(billTable) {
		at := spot{billTable, row, parentName}
		f.values[at] = customers[f.values[at]]
	}
	return f, nil
}

func (f fileContent) has(s spot) bool { return f.values[s] != "" }

func (f fileContent) nameOf(table string) string { return f.values[spot{table: table}] }

// rows returns the tags of a table in order.
func (f fileContent) rows(table string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(f.numbers)), func(row string) bool { return !f.has(spot{table, row, tagName}) })
}

// columns returns the identities of the columns of a table in order.
func (f fileContent) columns(table string) []string {
	var list []string
	for s := range f.values {
		if s.table == table && s.row == "" && s.column != "" {
			list = append(list, s.column)
		}
	}
	slices.Sort(list)
	return list
}
