package aergo

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A writeReader describes transactions with all their values. The summaries of the ledger cut long statements, and only count signed rows.
// That is too little for a program that has to write them again.
type writeReader struct {
	ledger *ledger.Ledger
	branch string // whose names and types the rows get

	waiting map[objectstore.Hash]sqlcontract.Transaction // nil until the first use
}

// read returns the text of a transaction, and the rows that it has signed in place of statements.
func (r *writeReader) read(call ledger.CallSummary) (text string, changes []Change, err error) {
	header, args, err := r.find(call.Transaction)
	if err != nil {
		return "", nil, err
	}
	return r.describeCall(call.Text, header, args)
}

// describeCall is read for a transaction that has been found. summary is its text in the ledger.
func (r *writeReader) describeCall(summary string, header sqlcontract.Header, args map[string]any) (text string, changes []Change, err error) {
	if data, hasRows := args[sqlcontract.RowsArg].([]byte); hasRows {
		changes, err = r.changesIn(data)
		if err != nil {
			return "", nil, err
		}
		return summary + changesText(changes), changes, nil
	}

	isErased := args == nil
	if isErased || header.Kind != sqlcontract.KindCall {
		return summary, nil, nil
	}
	if !sqlcontract.IsTyped(header.Action) {
		return header.Contract + "." + header.Action + "(" + argumentsText(args) + ")", nil, nil
	}
	return header.Contract + ": " + withValues(strings.TrimSuffix(header.Action, ";"), args), nil, nil
}

// describeStored returns the text of a stored write. That of a unit has all its members, so that a program sees what Discard would remove.
func (r *writeReader) describeStored(st request.Status) (string, error) {
	if !st.Request.HasTransactions() {
		return st.Text(r.ledger.Called), nil
	}
	var texts []string
	for _, t := range st.Request.Transactions() {
		header, args, err := t.Read()
		if err != nil {
			return "", err
		}
		summary, err := r.summaryOf(t)
		if err != nil {
			return "", err
		}
		text, _, err := r.describeCall(summary, header, args)
		if err != nil {
			return "", err
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, "; "), nil
}

func (r *writeReader) summaryOf(t sqlcontract.Transaction) (string, error) {
	q, err := request.Of(t)
	if err != nil {
		return "", err
	}
	status, err := request.Look(r.ledger, q)
	if err != nil {
		return "", err
	}
	return status.Text(r.ledger.Called), nil
}

// find returns a transaction that waits in this clone, or that a block has.
func (r *writeReader) find(id objectstore.Hash) (sqlcontract.Header, map[string]any, error) {
	if r.waiting == nil {
		if err := r.loadWaiting(); err != nil {
			return sqlcontract.Header{}, nil, err
		}
	}
	if t, isWaiting := r.waiting[id]; isWaiting {
		return t.Read()
	}
	found, err := r.ledger.Find(id)
	return found.Header, found.Args, err
}

func (r *writeReader) loadWaiting() error {
	r.waiting = map[objectstore.Hash]sqlcontract.Transaction{}
	return request.Each(r.ledger, func(_ objectstore.Hash, data []byte) error {
		q, err := request.Parse(data)
		if err != nil {
			return err
		}
		for _, t := range q.Transactions() {
			r.waiting[t.ID()] = t
		}
		return nil
	})
}

// changesIn decodes signed row changes.
func (r *writeReader) changesIn(data []byte) ([]Change, error) {
	tables, err := rowset.Decode(data)
	if err != nil {
		return nil, err
	}
	var changes []Change
	for _, signed := range tables {
		table, err := r.describe(signed)
		if err != nil {
			return nil, err
		}
		if table.isInternal {
			continue
		}
		for _, row := range signed.Rows {
			change, err := table.change(row)
			if err != nil {
				return nil, err
			}
			changes = append(changes, change)
		}
	}
	return changes, nil
}

// A signedTable is a table as a transaction has signed it, with the names and types that the branch has for it.
type signedTable struct {
	name       string
	layout     rowset.Layout
	columns    []string // the key first; the place of a dropped column has no name
	kinds      map[string]sqlvalue.Kind
	isInternal bool
}

// describe keeps the signed names of what the branch lacks.
func (r *writeReader) describe(signed rowset.Table) (signedTable, error) {
	contract, _, err := r.ledger.Contract(r.branch, signed.Contract)
	if err != nil && !fault.Is(err, fault.NotDeployed) {
		return signedTable{}, err
	}
	present := &sqlcontract.Table{Name: signed.Name}
	if contract != nil && contract.TableStoredAs(signed.Name) != nil {
		present = contract.TableStoredAs(signed.Name)
	}
	names := map[string]string{}
	for _, column := range present.Columns {
		names[column.StoredAs()] = column.Name
	}

	table := signedTable{name: signed.Contract + "." + present.Name, layout: signed.Layout, isInternal: present.Internal}
	for _, column := range slices.Concat(signed.Layout.Key, signed.Layout.Values) {
		name, isPresent := names[column.Name]
		if !isPresent && column.Type != "" {
			name = column.Name
		}
		table.columns = append(table.columns, name)
	}
	table.kinds, err = newColumnTypes(r.ledger, r.branch).of(signed.Contract, present.Name)
	return table, err
}

func (t signedTable) change(row rowset.Change) (Change, error) {
	_, _, key, err := sqlcontract.RowKey(row.Key)
	if err != nil {
		return Change{}, err
	}
	if len(key) != len(t.layout.Key) {
		return Change{}, errors.New("the key of a signed row does not fit its table")
	}
	oldRow, err := t.row(key, row.Old)
	if err != nil {
		return Change{}, err
	}
	newRow, err := t.row(key, row.New)
	if err != nil {
		return Change{}, err
	}
	return Change{Table: t.name, Key: rowOf(t.columns, key, t.kinds), Old: oldRow, New: newRow}, nil
}

// row returns nil for the value of a row that does not exist.
func (t signedTable) row(key []any, value []byte) (Row, error) {
	if len(value) == 0 {
		return nil, nil
	}
	cells, err := t.layout.Cells(value)
	if err != nil {
		return nil, err
	}
	row := rowOf(t.columns, slices.Concat(key, cells), t.kinds)
	delete(row, "")
	return row, nil
}

// changesText lists changes, one in a line.
func changesText(changes []Change) string {
	var text strings.Builder
	for _, c := range changes {
		text.WriteString("\n  " + c.Table + ": ")
		switch {
		case c.Old == nil:
			text.WriteString("inserted " + rowText(c.New))
		case c.New == nil:
			text.WriteString("deleted " + rowText(c.Old))
		default:
			text.WriteString("changed " + rowText(c.Old) + " to " + rowText(c.New))
		}
	}
	return text.String()
}

// argumentsText lists the arguments of an action in the order of their names.
func argumentsText(args map[string]any) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(args)) {
		parts = append(parts, name+"="+literal(args[name]))
	}
	return strings.Join(parts, ", ")
}

// withValues is sqlcontract.WithValues, but cuts no value.
func withValues(statements string, args map[string]any) string {
	var text strings.Builder
	for _, token := range aergosql.Lex(statements) {
		word := statements[token.Start:token.End]
		if value, isGiven := args[strings.TrimPrefix(word, ":")]; isGiven && token.Kind == aergosql.Variable {
			word = literal(value)
		}
		text.WriteString(word)
	}
	return text.String()
}
