package edit

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// firms returns the input for a change of that table, with further names and values.
func firms(branch string, pairs ...any) input {
	in := input{"branch": branch, "contract": "list", "table": "firms"}
	for i := 0; i < len(pairs); i += 2 {
		in[pairs[i].(string)] = pairs[i+1]
	}
	return in
}

func officeWithFirms(t *testing.T) office {
	o := newOffice(t)
	for _, sql := range []string{
		"CREATE TABLE list.firms (id INTEGER PRIMARY KEY, symbol TEXT, city TEXT, note TEXT)",
		"INSERT INTO list.firms VALUES (1, 'A', 'Oslo', 'x'), (2, 'B', 'Oslo', NULL)",
	} {
		_, err := o.repo.Exec(t.Context(), ledgertest.Key("alice"), "", sql)
		o.check(err)
	}
	return o
}

func (o office) warns(name string, in input, want string) {
	o.Helper()
	if e := o.describe("alice", name, in); !strings.Contains(e.Summary.Warning, want) {
		o.Errorf("%s: got %+v, want the warning %q", name, e, want)
	}
}

func TestTableSettings(t *testing.T) {
	tier.Slow(t)
	o := officeWithFirms(t)
	o.expect(o.describe("alice", "change-key", firms("main", "columns", []string{"city"})), "2 rows have city = 'Oslo'")
	o.expect(o.describe("alice", "change-key", firms("main", "columns", []string{"note"})), "note is NULL")
	o.expect(o.describe("alice", "change-key", firms("main")), "at least one column")
	o.does("alice", "change-key", firms("main", "columns", []string{"symbol"}), "Done")

	o.expect(o.describe("alice", "drop-column", firms("main", "column", "symbol")), "part of the key")
	o.warns("drop-column", firms("main", "column", "note"), "deletes 1 value ")
	o.does("alice", "drop-column", firms("main", "column", "note"), "Done")

	o.does("alice", "rename-column", firms("main", "column", "city", "name", "town"), "Done")
	o.does("alice", "add-column", firms("main", "name", "town", "type", "TEXT"), "already has")
	o.does("alice", "add-column", firms("main", "name", "a", "type", "TEXT, DROP town"), "cannot have the type")
	for i, columnType := range ColumnTypes() {
		o.does("alice", "add-column", firms("main", "name", "c"+strings.Repeat("x", i), "type", columnType.SQL), "Done")
	}
	o.does("alice", "add-column", firms("main", "name", "Unit price", "type", "TEXT"), "cannot be the name")
	o.does("alice", "add-column", firms("main", "name", " ", "type", "TEXT"), "cannot be the name")
	o.does("alice", "add-column", firms("main", "name", "Order", "type", "TEXT"), "Done")

	o.does("bob", "drop-table", firms("main"), "only an admin can")
	o.does("bob", "create-branch", draft, "is created")
	o.does("bob", "drop-column", firms("draft", "column", "town"), "as a proposal")
	o.warns("drop-table", firms("main"), "deletes 2 rows")
	o.does("alice", "drop-table", firms("main"), "Done")
}

func TestRequiredReview(t *testing.T) {
	o := newOffice(t)
	on, off := input{"branch": "main", "required": "true"}, input{"branch": "main", "required": "false"}
	o.does("bob", "require-review", on, "may not")
	o.does("alice", "require-review", on, "is changed")
	o.expect(o.describe("alice", "call", note("main", "1")), "main requires review")
	o.does("alice", "require-review", on, "already")
	o.does("alice", "require-review", off, "is changed")
	o.does("alice", "call", note("main", "1"), "Done")
}
