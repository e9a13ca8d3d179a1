package adhoc

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/sqltext"
)

// Typed is an ad-hoc statement in the form that a call signs.
type Typed struct {
	Contract string
	Text     string         // the action, see sqlcontract.IsTyped
	Args     map[string]any // the values of its parameters
	Writes   bool           // it can change rows or emit events
}

// Rewrite converts one statement to the form that a call signs. It moves the values into parameters, and spells out the columns of
// an INSERT and of a star. args bind the statement's parameters as in a query. The new parameters are numbered from after+1.
func Rewrite(state Catalog, sql string, after int, args []any) (Typed, error) {
	s := aergosql.PlainText("statement", terminated(sql))
	s.Tokens = aergosql.Split(s.Text)
	w := &rewriter{Source: s, state: state, given: args, used: make([]bool, len(args)), n: after, args: map[string]any{}, names: map[string]string{}}
	if err := w.find(); err != nil {
		return Typed{}, locate(s, nil, err)
	}
	if err := w.write(); err != nil {
		return Typed{}, locate(s, nil, err)
	}
	t := Typed{Contract: w.contract.Name, Text: w.out.String(), Args: w.args}
	if len(t.Args) > compiler.MaxArguments {
		return t, fault.New(fault.ContractTooLarge, "Split the statement, or load the rows into a new contract: aergo import FILE", "the statement has %d values, but a transaction can have at most %d", len(t.Args), compiler.MaxArguments)
	}
	with, err := state.CompileAdhoc(w.contract, t.Text)
	if err != nil {
		return t, locate(s, w.cuts, err)
	}
	for st := range with.Action(t.Text).Statements() {
		t.Writes = t.Writes || st.Call != nil || st.Emit != nil || st.Query != nil && !st.Query.ReadOnly
	}
	if w.Upper(0) == "CALL" {
		return t, ir.CheckAccounts(w.name(3), t.Args)
	}
	return t, nil
}

// terminated ends a statement with one semicolon, and without a comment that would hide it.
func terminated(sql string) string {
	end := 0
	for _, t := range aergosql.Split(sql) {
		if sql[t.Start:t.End] != ";" {
			end = t.End
		}
	}
	return sql[:end] + ";"
}

// rewriter writes the text of a Typed.
type rewriter struct {
	*aergosql.Source
	state      Catalog
	contract   *ir.Contract
	withTables map[string]bool // tables that a WITH defines
	into       int             // token of the written table or its contract; -1 for a query
	out        strings.Builder
	cuts       [][2]int // pairs of corresponding offsets in out and in the statement

	given []any             // arguments
	used  []bool            // for each argument: a parameter has taken it
	place int               // the highest position of a parameter so far, as SQLite numbers them
	n     int               // number of the last parameter
	args  map[string]any    // by the names of the text's parameters
	names map[string]string // parameter as typed -> name in the text
}

// find finds the contract: that of the written table, or of the first one that is read.
func (w *rewriter) find() (err error) {
	if w.Upper(0) == "CALL" && w.Op(2, ".") {
		return w.use(w.name(1))
	}
	if why, _ := sqltext.ForbiddenStatement(w.Upper(0)); why != "" || w.Upper(0) == "CREATE" {
		return w.Fail(fault.ContractSyntax, w.Offset(0), "", "%s cannot be part of a signed transaction, which has only queries, INSERT, UPDATE, DELETE and CALL", w.Upper(0))
	}
	w.withTables, w.into = map[string]bool{}, -1
	first := -1
	for i := range w.Tokens {
		if w.Upper(i) == "AS" && (w.Op(i+1, "(") || strings.HasSuffix(w.Upper(i+1), "MATERIALIZED") || w.Upper(i+1) == "NOT") {
			name := i - 1
			if w.Op(name, ")") { // x(a, b) AS (…)
				for ; name > 0 && !w.Op(name, "("); name-- {
				}
				name--
			}
			w.withTables[w.name(name)] = true
		}
	}
	for i := range w.Tokens {
		if !w.tableAt(i) {
			continue
		}
		if first < 0 && (w.Op(i+1, ".") || !w.withTables[w.name(i)]) {
			first = i
		}
		if word := w.Upper(i - 1); w.into < 0 && word != "JOIN" && (word != "FROM" || w.Upper(i-2) == "DELETE") {
			w.into, first = i, i
		}
	}
	if first >= 0 {
		name := w.name(first)
		if !w.Op(first+1, ".") {
			if name, err = w.state.ContractOfTable(name); err != nil {
				return err
			}
		}
		return w.use(name)
	}
	return w.Fail(fault.ContractSyntax, w.Offset(0), "write, for instance, UPDATE shop.item SET price = 900 WHERE sku = 'tea';", "the statement names no table")
}

func (w *rewriter) use(contract string) (err error) {
	if ir.IsSystem(contract) {
		return w.Fail(fault.NotDeterministic, w.Offset(0), "aergo grant and aergo revoke write roles, aergo deploy writes contracts", "%s belongs to the system, and its tables cannot be written with SQL", contract)
	}
	if w.contract, _, err = w.state.Contract(contract); err == nil && w.contract == nil {
		err = ir.NoContractError(contract)
	}
	return err
}

// tableAt tells whether a table, perhaps with its contract, begins at token i.
func (w *rewriter) tableAt(i int) bool {
	if w.Op(i, "(") || w.Upper(i) == "SELECT" {
		return false
	}
	switch w.Upper(i - 1) {
	case "FROM", "JOIN":
		return !w.Op(i+1, "(") && w.Upper(i-2) != "DISTINCT" // json_each(…); IS DISTINCT FROM x
	case "INTO":
		return true
	case "UPDATE":
		return w.Upper(i) != "OR" && w.Upper(i) != "SET" // UPDATE OR IGNORE t; ON CONFLICT DO UPDATE SET
	}
	k := i - 2 // UPDATE OR IGNORE t
	return w.Upper(k-1) == "UPDATE" && w.Upper(k) == "OR"
}

// write writes the text.
func (w *rewriter) write() error {
	at := w.Offset(0)
	w.cuts = append(w.cuts, [2]int{0, at})
	replace := func(from, to int, text string) { // replaces a range of tokens
		start := w.Tokens[from].Start
		w.out.WriteString(w.Text[at:start])
		w.cuts = append(w.cuts, [2]int{w.out.Len(), start})
		w.out.WriteString(text)
		at = w.Tokens[to].End
		w.cuts = append(w.cuts, [2]int{w.out.Len(), at})
	}
	sorts := []bool{false} // for each open parenthesis: inside ORDER BY or GROUP BY, where a number means a column
	conflict := false      // between ON CONFLICT and DO, where the text must match the index
	for i := 0; i < len(w.Tokens); i++ {
		last := len(sorts) - 1
		switch t := w.Tokens[i]; t.Kind {
		case aergosql.Op:
			switch w.Val(i) {
			case "(":
				sorts = append(sorts, sorts[last] && w.begins(i))
			case ")":
				if last > 0 {
					sorts = sorts[:last]
				}
			case "*":
				columns, err := w.star(i)
				if err != nil {
					return err
				}
				if columns != "" && w.Op(i-1, ".") {
					replace(i-2, i, columns)
				} else if columns != "" {
					replace(i, i, columns)
				}
			}
		case aergosql.Word, aergosql.Quoted:
			switch w.Upper(i) {
			case "BY":
				sorts[last] = w.Upper(i-1) == "ORDER" || w.Upper(i-1) == "GROUP"
			case "LIMIT", "HAVING", "UNION", "EXCEPT", "INTERSECT", "WINDOW", "RETURNING":
				sorts[last] = false
			case "CONFLICT", "DO":
				conflict = w.Upper(i) == "CONFLICT"
			}
			if w.name(i) == w.contract.Name && w.Op(i+1, ".") && (ir.HasRelation(w.contract, w.name(i+2)) || i == 1 && w.Upper(0) == "CALL") {
				replace(i, i+1, "")
				i += 2
			}
			if w.Upper(i-1) == "INTO" || w.Op(i-1, ".") && w.Upper(i-3) == "INTO" {
				t := w.contract.Table(w.name(i))
				if w.Upper(i+1) == "AS" {
					i += 2
				}
				if t != nil && !w.Op(i+1, "(") && w.Upper(i+1) != "DEFAULT" {
					replace(i, i, w.Val(i)+" ("+strings.Join(insertColumns(t), ", ")+")")
				}
			}
		case aergosql.Variable:
			name, err := w.parameter(i)
			if err != nil {
				return err
			}
			replace(i, i, name)
		case aergosql.String, aergosql.Blob, aergosql.Integer:
			place := t.Kind == aergosql.Integer && sorts[last] && w.begins(i)
			if v, ok := sqltext.Literal(w.Val(i), t.Kind, false); ok && !place && !conflict && w.Upper(i-1) != "AS" {
				if x, _ := v.(string); !utf8.ValidString(x) {
					return w.Fail(fault.ContractSyntax, t.Start, "save the script as UTF-8", "this text is not UTF-8")
				}
				replace(i, i, ":"+w.next(v))
			}
		}
	}
	w.out.WriteString(w.Text[at:])
	return w.allUsed()
}

// begins tells whether token i begins a term of ORDER BY or GROUP BY.
func (w *rewriter) begins(i int) bool {
	for i--; w.Op(i, "(") || w.Op(i, "+") || w.Op(i, "-"); i-- {
	}
	return w.Upper(i) == "BY" || w.Op(i, ",")
}

func (w *rewriter) name(i int) string { return aergosql.NameOf(w.Val(i)) }

// next gives the name of a new parameter with this value.
func (w *rewriter) next(v any) string {
	w.n++
	name := fmt.Sprint("p", w.n)
	w.args[name] = v
	return name
}

// insertColumns gives the columns that an INSERT without a list sets.
func insertColumns(t *ir.Table) []string {
	var names []string
	for _, c := range t.Columns {
		if !c.Generated {
			names = append(names, aergosql.Name(c.Name))
		}
	}
	return names
}
