package edit

import (
	"context"
	"crypto"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/browse"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/signing"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A ColumnType is a type that a new column can have.
type ColumnType struct{ SQL, Label string }

// ColumnTypes returns the types that a page offers.
func ColumnTypes() []ColumnType {
	return []ColumnType{
		{"TEXT", "Text"}, {"INTEGER", "Whole number"}, {"DECIMAL(18,2)", "Number with 2 decimals"}, {"REAL", "Floating-point number"},
		{"DATE", "Date"}, {"TIMESTAMP", "Date and time"}, {"BOOLEAN", "Yes or no"},
	}
}

// CheckSchema says why an account cannot change the tables of a contract on a branch. On its own branch, a change becomes a proposal.
func CheckSchema(view *repo.Repository, account objectstore.Account, branch, contract string) error {
	if err := checkWritable(&gateway.Session{View: view, Account: account}, branch); err != nil {
		return err
	}
	l := view.Ledger()
	c, info, err := l.Contract(branch, contract)
	if err != nil {
		return err
	}
	if !c.OwnerMay("DEPLOY") {
		return fault.New(fault.CallerNotAllowed, "", "the rules of %s say that its tables never change", contract)
	}

	b, err := l.Branch(branch)
	if err != nil {
		return err
	}
	state, err := l.StateOf(branch)
	if err != nil {
		return err
	}
	signsForOwner, err := l.ActsAsOwner(state, contract, account)
	if err != nil {
		return err
	}
	if b.Registered && !signsForOwner {
		return fault.New(fault.PermissionDenied, "Propose the change on a branch of your own.", "on %s, only %s can change the key and the columns", branch, l.ApproverOf(contract, info.Owner))
	}
	return nil
}

// tableInput names the table whose settings change.
type tableInput struct{ Branch, Contract, Table string }

// An alteration plans one ALTER TABLE or DROP TABLE.
type alteration struct {
	browse.Selection
	session *gateway.Session
	branch  string
}

func (in tableInput) find(s *gateway.Session) (alteration, error) {
	if err := CheckSchema(s.View, s.Account, in.Branch, in.Contract); err != nil {
		return alteration{}, err
	}
	contract, err := s.View.Ledger().ActiveContract(in.Branch, in.Contract)
	if err != nil {
		return alteration{}, err
	}
	table := contract.Table(in.Table)
	if table == nil {
		return alteration{}, ledger.NoTable(contract, in.Table)
	}
	return alteration{browse.All(contract, table), s, in.Branch}, nil
}

type keyInput struct {
	tableInput
	Columns []string
}

func changeKey(ctx context.Context, s *gateway.Session, in keyInput) (signing.Change, error) {
	a, err := in.find(s)
	if err != nil {
		return signing.Change{}, err
	}
	if len(in.Columns) == 0 {
		return signing.Change{}, fault.New(fault.InvalidArgument, "Choose the columns whose values tell the rows apart.", "a key needs at least one column")
	}
	present := a.Table.KeyNames()
	if slices.Equal(slices.Sorted(slices.Values(in.Columns)), slices.Sorted(slices.Values(present))) {
		return signing.Change{}, fault.New(fault.NoChange, "Choose other columns.", "this is the key already")
	}

	summary := a.summary("Change the key", signing.Field{"Present key", strings.Join(present, ", ")}, signing.Field{"New key", strings.Join(in.Columns, ", ")})
	summary.Warning = "No two rows have the same new key. From now on it tells the rows apart, so the history of each row begins anew."
	return a.plan(ctx, summary, a.alter("DROP PRIMARY KEY, ADD PRIMARY KEY ("+aergosql.Names(in.Columns...)+")"))
}

type renameInput struct {
	tableInput
	Column, Name string
}

func renameColumn(ctx context.Context, s *gateway.Session, in renameInput) (signing.Change, error) {
	a, err := in.find(s)
	if err != nil {
		return signing.Change{}, err
	}
	name, err := columnName(in.Name)
	if err != nil {
		return signing.Change{}, err
	}

	summary := a.summary("Rename a column", signing.Field{"Column", in.Column}, signing.Field{"New name", name})
	summary.Warning = "Its values stay. Saved queries and programs must use the new name."
	return a.plan(ctx, summary, a.alter("RENAME COLUMN "+aergosql.Name(in.Column)+" TO "+aergosql.Name(name)))
}

type newColumnInput struct {
	tableInput
	Name, Type string
}

func addColumn(ctx context.Context, s *gateway.Session, in newColumnInput) (signing.Change, error) {
	a, err := in.find(s)
	if err != nil {
		return signing.Change{}, err
	}
	name, err := columnName(in.Name)
	if err != nil {
		return signing.Change{}, err
	}
	types := ColumnTypes()
	i := slices.IndexFunc(types, func(t ColumnType) bool { return t.SQL == in.Type })
	if i < 0 {
		return signing.Change{}, fault.New(fault.InvalidArgument, "Choose a type from the list.", "a new column cannot have the type %q here", in.Type)
	}

	summary := a.summary("Add a column", signing.Field{"Name", name}, signing.Field{"Type", types[i].Label}, signing.Field{"Present rows", "get no value in it"})
	return a.plan(ctx, summary, a.alter("ADD COLUMN "+aergosql.Name(name)+" "+in.Type))
}

// columnName returns the name that a person has typed.
func columnName(typed string) (string, error) {
	name, isPlain := aergosql.PlainName(strings.TrimSpace(typed))
	if !isPlain {
		return "", fault.New(fault.InvalidArgument, "Use the letters a to z, digits and _, and begin with a letter, as in unit_price.", "%q cannot be the name of a column", typed)
	}
	return name, nil
}

type columnInput struct {
	tableInput
	Column string
}

func dropColumn(ctx context.Context, s *gateway.Session, in columnInput) (signing.Change, error) {
	a, err := in.find(s)
	if err != nil {
		return signing.Change{}, err
	}
	column, err := a.Column(in.Column)
	if err != nil {
		return signing.Change{}, err
	}
	if slices.Contains(a.Table.KeyNames(), column.Name) {
		return signing.Change{}, fault.New(fault.InvalidSchema, "Change the key first.", "the column %s is part of the key", column.Name)
	}
	values, err := a.count(ctx, aergosql.Name(column.Name))
	if err != nil {
		return signing.Change{}, err
	}

	summary := a.summary("Drop a column", signing.Field{"Column", column.Name})
	summary.Warning = lossWarning(values, "value")
	return a.plan(ctx, summary, a.alter("DROP COLUMN "+aergosql.Name(column.Name)))
}

func dropTable(ctx context.Context, s *gateway.Session, in tableInput) (signing.Change, error) {
	a, err := in.find(s)
	if err != nil {
		return signing.Change{}, err
	}
	rows, err := a.count(ctx, "*")
	if err != nil {
		return signing.Change{}, err
	}

	summary := a.summary("Drop a table")
	summary.Warning = lossWarning(rows, "row")
	return a.plan(ctx, summary, "DROP TABLE "+a.sqlName())
}

func lossWarning(n int, one string) string {
	if n == 0 {
		return "It has no " + one + "s, so nothing is lost."
	}
	return "This deletes " + human.Plural(n, one) + " from the branch. Only its earlier states keep them."
}

func (a alteration) sqlName() string {
	return aergosql.Name(a.Contract.Name) + "." + aergosql.Name(a.Table.Name)
}

func (a alteration) alter(action string) string { return "ALTER TABLE " + a.sqlName() + " " + action }

func (a alteration) summary(title string, fields ...signing.Field) signing.Summary {
	return signing.Summary{Title: title, Fields: append([]signing.Field{{"Branch", a.branch}, {"Table", TableName(a.Contract.Name, a.Table.Name)}}, fields...)}
}

// count returns the number of the table's rows in which an expression has a value.
func (a alteration) count(ctx context.Context, expression string) (int, error) {
	rows, err := a.session.View.Query(ctx, a.branch, "SELECT count("+expression+") FROM "+a.sqlName())
	if err != nil {
		return 0, err
	}
	defer rows.Close()

	var n int64
	for rows.Next() {
		if err := rows.Scan(&n); err != nil {
			return 0, err
		}
	}
	return int(n), rows.Err()
}

// plan tries a statement on the stored rows, and returns the change that runs it.
func (a alteration) plan(ctx context.Context, summary signing.Summary, statement string) (signing.Change, error) {
	view := a.session.View
	draft, err := view.Ledger().Alter(a.branch, sqlcontract.Draft{}, statement)
	if err != nil {
		return signing.Change{}, err
	}
	if draft.Contract == "" || draft.Source == a.Contract.Source {
		return signing.Change{}, fault.New(fault.NoChange, "", "this changes nothing")
	}
	if _, err := view.Deploy(ctx, nil, a.branch, draft.Contract, draft.Source, repo.DeployOptions{DryRun: true}); err != nil {
		return signing.Change{}, err
	}
	summary.Fields = append(summary.Fields, signing.Field{"As SQL", statement})

	run := func(ctx context.Context, key crypto.Signer) (signing.Result, error) {
		var done repo.Result
		warning, err := Target{a.session, a.branch}.Write(key, func(r *repo.Repository) (err error) {
			done, err = r.Alter(ctx, key, a.branch, statement)
			return err
		})
		if err != nil {
			return signing.Result{}, err
		}
		if done.Block.IsZero() && !done.Transaction.IsZero() {
			return signing.Result{Text: "Signed.", Warning: "Signed. It waits for the producer of the branch."}, nil
		}
		return signing.Result{Text: resultText(done), Warning: warning}, nil
	}
	return signing.Change{Summary: summary, Run: run}, nil
}
