package repo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/goarg"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// queryFunc runs a query on the rows that a statement sees.
type queryFunc func(sql string, args ...any) (*sqlcontract.Rows, error)

// ParsedCall is Typed for a CALL statement that is parsed already.
func (r *Repository) ParsedCall(ctx context.Context, branch string, c *sqlcontract.CallStatement, args ...any) (Call, error) {
	r, err := r.presentFor(ctx, branch)
	if err != nil {
		return Call{}, err
	}
	return callOfStatement(r.ledger, c, branch, args, func(sql string, args ...any) (*sqlcontract.Rows, error) { return r.Query(ctx, branch, sql, args...) })
}

// callOfStatement gives the call of a CALL statement.
func callOfStatement(l *ledger.Ledger, c *sqlcontract.CallStatement, branch string, params []any, query queryFunc) (Call, error) {
	contract, err := l.ActiveContract(branch, c.Contract)
	if err != nil {
		return Call{}, err
	}
	call, err := CallOf(contract, c, params, query)
	call.Branch = branch
	return call, err
}

// CallOf returns the call of a CALL statement for a contract, without a branch. query computes the arguments that are not constants.
func CallOf(contract *sqlcontract.Contract, c *sqlcontract.CallStatement, params []any, query func(sql string, args ...any) (*sqlcontract.Rows, error)) (Call, error) {
	action := contract.Action(c.Action)
	if action == nil {
		return Call{}, fault.New(fault.NoSuchAction, "aergo contract show "+c.Contract+" lists its actions.", "contract %s has no action %s", c.Contract, c.Action)
	}
	args, err := argumentsOf(c, query, action, params...)
	return Call{Contract: c.Contract, Action: c.Action, Args: args}, err
}

// argumentsOf computes the arguments of a CALL statement for its action. The expressions can read the tables of a
// revision. params are as in Query.
func argumentsOf(c *sqlcontract.CallStatement, query queryFunc, action *sqlcontract.Action, params ...any) (args map[string]any, err error) {
	args = map[string]any{}
	for i, name := range c.Names {
		if name == "" {
			if i >= len(action.Params) {
				return nil, fault.New(fault.ArgumentMismatch, callForm(c, action), "%s takes %d arguments, but got %d", action.Name, len(action.Params), len(c.Names))
			}
			name = action.Params[i].Name
			c.Names[i] = name
		}
		if _, twice := args[name]; twice {
			return nil, fault.New(fault.InvalidArgument, callForm(c, action), "argument %s is given twice", name)
		}
		args[name] = nil
	}
	if len(args) == 0 && len(params) > 0 {
		return nil, fault.New(fault.ArgumentMismatch, callForm(c, action), "the statement has no parameters, but got %d values", len(params))
	}
	if len(args) == 0 {
		return args, action.CheckArgs(args)
	}
	row, constant := c.Constants(action, params)
	if !constant {
		if row, err = computeArguments(c, query, action, params); err != nil {
			return nil, err
		}
		if err := keepEmptyBlobs(row, c, query, action, params); err != nil {
			return nil, err
		}
	}
	for i, v := range row {
		args[c.Names[i]] = v
	}
	err = action.CheckArgs(args)
	if f := fault.Of(err); f != nil && f.Next == "" {
		f.Next = callForm(c, action)
	}
	return args, err
}

// computeArguments runs the query for the expressions of a CALL statement.
func computeArguments(c *sqlcontract.CallStatement, query queryFunc, action *sqlcontract.Action, params []any) (row []any, err error) {
	rows, err := query(c.SelectFor(action), params...)
	if err != nil {
		return nil, asWritten(err, c.Select, c.Text)
	}
	defer func() { err = errors.Join(rows.Err(), err, rows.Close()) }()
	if len(rows.Columns()) == len(c.Names) && rows.Next() {
		if row = rows.Values(); !rows.Next() {
			return slicesx.Map(row, sqlvalue.Canonical), nil
		}
	}
	return nil, fault.New(fault.InvalidArgument, callForm(c, action), "each argument must be a single expression in a CALL statement")
}

// keepEmptyBlobs corrects the computed arguments of a CALL: for a BLOB parameter that cannot be NULL, a nil slice
// is an empty BLOB.
func keepEmptyBlobs(row []any, c *sqlcontract.CallStatement, query queryFunc, action *sqlcontract.Action, params []any) error {
	for _, p := range action.Params {
		at := slices.Index(c.Names, p.Name)
		nullable := p.HasDefault && p.Default == nil
		if at < 0 || row[at] != nil || p.Type != "BLOB" || nullable {
			continue
		}
		withEmpty, err := computeArguments(c, query, action, slicesx.Map(params, emptyIfNilSlice))
		if err != nil {
			return err
		}
		row[at] = withEmpty[at]
	}
	return nil
}

func emptyIfNilSlice(arg any) any {
	if named, isNamed := arg.(sqlcontract.Named); isNamed {
		return sqlcontract.Named{Name: named.Name, Value: emptyIfNilSlice(named.Value)}
	}
	if value, err := goarg.Copy(arg); err == nil && goarg.IsNilSlice(value) { // the query reports the error
		return []byte{}
	}
	return arg
}

// callForm shows how to write a call.
func callForm(c *sqlcontract.CallStatement, action *sqlcontract.Action) string {
	parts := slicesx.Map(action.Params, func(p sqlcontract.Param) string { return p.Name + " => " + p.Type })
	return fmt.Sprintf("CALL %s.%s(%s);", c.Contract, action.Name, strings.Join(parts, ", "))
}

// asWritten replaces the computed SELECT in an error with the user's own line.
func asWritten(err error, computed, written string) error {
	f := fault.Of(err)
	if f == nil {
		return err
	}
	text, lines := f.What, strings.Split(written, "\n")
	for i, l := range strings.Split(computed, "\n") {
		if strings.TrimSpace(l) != "" && i < len(lines) {
			text = strings.Replace(text, strings.TrimRight(l, " "), lines[i], 1)
		}
	}
	return fault.New(f.ID, f.Next, "%s", text)
}
