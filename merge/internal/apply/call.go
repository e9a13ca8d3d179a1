package apply

import (
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file writes statements as the SQL of transactions, such as UPDATE goods SET price = :p1 WHERE id = :p2. Values are passed as parameters, and
// a long list of statements is split into several calls.

// ValuesInCall is the number of values from which Calls begins another call.
const ValuesInCall = 500

// A Call is the SQL of one transaction, with the values of its parameters.
type Call struct {
	Args map[string]any

	statements []string
}

// Calls writes statements as SQL, in their order. It begins a new call once the last one has ValuesInCall parameters.
func Calls(statements []Statement) (calls []*Call, err error) {
	for _, s := range statements {
		if len(calls) == 0 || len(calls[len(calls)-1].Args) >= ValuesInCall {
			calls = append(calls, &Call{Args: map[string]any{}})
		}
		if err := calls[len(calls)-1].add(s); err != nil {
			return nil, err
		}
	}
	return calls, nil
}

// SQL returns the text of the call.
func (c *Call) SQL() string { return strings.Join(c.statements, ";\n") + ";" }

func (c *Call) add(s Statement) error {
	from, err := primaryKey(s.From)
	if err != nil {
		return err
	}
	to, err := primaryKey(s.To)
	if err != nil {
		return err
	}

	switch {
	case from == nil:
		c.insert(s, to)
	case to == nil:
		c.Delete(s.Table, s.Table.KeyNames(), from)
	default:
		c.update(s, from, to)
	}
	return nil
}

func (c *Call) insert(s Statement, key []any) {
	t := s.Table
	values := slicesx.Map(key, c.parameter)
	for _, a := range s.Values {
		values = append(values, c.parameter(a.Value))
	}

	sql := "INSERT INTO " + aergosql.Name(t.Name) + " (" + aergosql.Names(slices.Concat(t.KeyNames(), t.Names(t.Values))...) + ")"
	if sqlcontract.HasIdentityKey(t) {
		sql += " OVERRIDING SYSTEM VALUE"
	}
	c.statements = append(c.statements, sql+" VALUES ("+strings.Join(values, ", ")+")")
}

func (c *Call) update(s Statement, from, to []any) {
	t := s.Table
	var assignments []string
	for i, name := range t.KeyNames() {
		if !sqlcontract.SameCell(from[i], to[i]) {
			assignments = append(assignments, aergosql.Name(name)+" = "+c.parameter(to[i]))
		}
	}
	for _, a := range s.Values {
		column, value := aergosql.Name(t.Columns[t.Values[a.Column]].Name), c.parameter(a.Value)
		if a.Adds {
			value = column + " + " + value
		}
		assignments = append(assignments, column+" = "+value)
	}
	c.statements = append(c.statements, "UPDATE "+aergosql.Name(t.Name)+" SET "+strings.Join(assignments, ", ")+c.where(t.KeyNames(), from))
}

// Delete adds the deletion of the rows that have some values in some columns.
func (c *Call) Delete(t *sqlcontract.Table, columns []string, values []any) {
	c.statements = append(c.statements, "DELETE FROM "+aergosql.Name(t.Name)+c.where(columns, values))
}

func (c *Call) where(columns []string, values []any) string {
	var conditions []string
	for i, name := range columns {
		conditions = append(conditions, aergosql.Name(name)+" = "+c.parameter(values[i]))
	}
	return " WHERE " + strings.Join(conditions, " AND ")
}

// parameter adds a value to the arguments, and returns the SQL that refers to it.
func (c *Call) parameter(cell any) string {
	if cell == nil {
		return "NULL"
	}
	name := "p" + strconv.Itoa(len(c.Args)+1)
	c.Args[name] = cell
	return ":" + name
}

// primaryKey returns the cells of the primary key in a state key, or nil if there is no key.
func primaryKey(stateKey []byte) ([]any, error) {
	if stateKey == nil {
		return nil, nil
	}
	_, _, cells, err := sqlcontract.RowKey(stateKey)
	return cells, err
}
