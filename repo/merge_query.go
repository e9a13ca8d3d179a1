package repo

import (
	"context"
	"encoding/json"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/mergechoice"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// conflictColumns are the columns of conflicts(). Those without a type have the values of the conflicting column.
var conflictColumns = []sqlcontract.Param{
	{Name: "path", Type: "TEXT"}, {Name: "relation", Type: "TEXT"}, {Name: "key", Type: "TEXT"}, {Name: "field", Type: "TEXT"}, {Name: "kind", Type: "TEXT"},
	{Name: "base"}, {Name: "ours"}, {Name: "theirs"},
}

// conflictsFunction returns the SQL function conflicts(), which lists the open conflicts of the merge into a branch. They are computed
// beforehand, if the query names the function, because a merge cannot run while a query holds the working tree.
func (r *Repository) conflictsFunction(ctx context.Context, into, sql string) sqlcontract.TableFunction {
	var list []Conflict
	var failed error
	if namesConflicts(sql) {
		list, failed = r.openConflicts(ctx, into)
	}
	return sqlcontract.TableFunction{Name: "conflicts", Columns: conflictColumns, Rows: func(_ context.Context, _ map[string]any, yield func(func(int) (any, error)) bool) error {
		for _, c := range list {
			if !yield(c.column) {
				break
			}
		}
		return failed
	}}
}

// namesConflicts tells whether a query has the word conflicts before a parenthesis.
func namesConflicts(sql string) bool {
	if !strings.Contains(strings.ToLower(sql), "conflicts") {
		return false
	}
	tokens := aergosql.Split(sql)
	for i := 1; i < len(tokens); i++ {
		if sql[tokens[i].Start:tokens[i].End] == "(" && aergosql.NameOf(sql[tokens[i-1].Start:tokens[i-1].End]) == "conflicts" {
			return true
		}
	}
	return false
}

// openConflicts computes the open merge into a branch as a preview. Only the local user can, because it is expensive.
func (r *Repository) openConflicts(ctx context.Context, into string) ([]Conflict, error) {
	if r.reader != nil {
		return nil, fault.New(fault.PermissionDenied, "Run the query in the replica in which the merge is open.", "conflicts() cannot be read over a network")
	}
	by, err := r.previewSigner(into)
	if err != nil {
		return nil, err
	}
	open, _, ok, err := r.ledger.Opened(by.record.ID)
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, noOpenMerge(r.ledger, by.record.Name)
	}
	by.choosers = []objectstore.Account{open.Account}
	plan, err := r.resumedMerge(by, false)
	if err != nil {
		return nil, err
	}
	res, isCached := by.conflictCache().read(mergechoice.OnlyList(ctx), plan)
	if !isCached { // a preview checks no rights, so its result is not stored
		res, _, err = r.planOpenMerge(ctx, by, plan)
	}
	return res.Conflicts, err
}

// column returns a column of conflicts(). A key and a whole row are JSON objects.
func (c Conflict) column(i int) (any, error) {
	object := func(names []string, cells []any) (any, error) {
		fields := map[string]any{}
		for i, cell := range cells {
			fields[names[i]] = queryValue(cell)
		}
		text, err := json.Marshal(fields)
		return string(text), err
	}
	side := func(exists bool, cells []any) (any, error) {
		switch {
		case !exists:
			return nil, nil
		case c.Column == "":
			return object(c.Columns, cells)
		}
		return queryValue(cells[0]), nil
	}
	if name := conflictColumns[i].Name; len(c.Unit) > 0 && name != "path" && name != "kind" {
		return nil, nil
	}
	switch conflictColumns[i].Name {
	case "path":
		return choiceAt(c).String(), nil
	case "relation":
		return c.Contract + "." + c.Table, nil
	case "key":
		return object(c.KeyNames, c.Key)
	case "field":
		if c.Column == "" {
			return nil, nil
		}
		return c.Column, nil
	case "kind":
		return c.Kind, nil
	case "base":
		return side(c.InBase && !c.BaseUnknown, c.Base)
	case "ours":
		return side(c.InOurs, c.Ours)
	}
	return side(c.InTheirs, c.Theirs)
}

// queryValue returns a cell as SQLite compares it. A DECIMAL becomes a float, since the column has no type that could order its text.
func queryValue(cell any) any {
	switch v := cell.(type) {
	case decimal.Decimal:
		return v.Float64()
	case bool:
		return int64(ledger.Rank(v))
	}
	return cell
}

// ConflictsWhere returns a choice for each open conflict of the merge into a branch that meets an SQL condition on the columns of
// conflicts(). The caller sets Take.
func (r *Repository) ConflictsWhere(ctx context.Context, into, condition string) (list []request.Choice, err error) {
	rows, err := r.Query(ctx, into, "SELECT DISTINCT path FROM conflicts() WHERE (\n"+condition+"\n)")
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		path, _ := rows.Values()[0].(string)
		choice, err := request.ParsePath(path)
		if err != nil {
			return nil, err
		}
		list = append(list, choice)
	}
	return list, rows.Err()
}
