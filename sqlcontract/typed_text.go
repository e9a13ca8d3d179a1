package sqlcontract

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Typed is a typed statement in the form that a call signs.
type Typed struct {
	Contract string
	Text     string         // the action, see IsTyped
	Args     map[string]any // the values of its parameters
	Writes   bool           // it can change rows or emit events
}

// Typed prepares a statement that somebody typed, such as UPDATE shop.item SET price = 900, for the contracts in force in a
// state. It moves the values in it into parameters, so that they can be erased, and spells out the parts that depend on the
// contract's version: the columns of an INSERT and of a star. So a merge into another version runs the same statement or
// excludes it. args bind the parameters as in a query. Parameters are numbered after the given number of earlier ones.
func (e *Engine) Typed(state objectstore.Hash, sql string, after int, args ...any) (Typed, error) {
	on := e.oldState(prolly.Load(e.nodes, state))
	s := aergosql.PlainText("statement", oneSemicolon(sql))
	s.Tokens = aergosql.Split(s.Text)
	w := &typedText{Source: s, on: on, given: args, used: make([]bool, len(args)), n: after, args: map[string]any{}, names: map[string]string{}}
	if err := w.find(); err != nil {
		return Typed{}, inStatement(s, nil, err)
	}
	if err := w.write(); err != nil {
		return Typed{}, inStatement(s, nil, err)
	}
	t := Typed{Contract: w.contract.Name, Text: w.out.String(), Args: w.args}
	if len(t.Args) > maxArguments {
		return t, fault.New(fault.ContractTooLarge, "Split the statement, or load the rows into a new contract: aergo import FILE", "the statement has %d values, but a transaction can have at most %d", len(t.Args), maxArguments)
	}
	with, err := e.typed(w.contract, t.Text, maxWork)
	if err != nil {
		return t, inStatement(s, w.cuts, err)
	}
	for st := range with.Action(t.Text).Statements() {
		t.Writes = t.Writes || st.Call != nil || st.Emit != nil || st.Query != nil && !st.Query.ReadOnly
	}
	if w.Upper(0) == "CALL" {
		return t, checkAccounts(w.name(3), t.Args)
	}
	return t, nil
}

// oneSemicolon ends a statement with one semicolon, and without a comment that would hide it.
func oneSemicolon(sql string) string {
	end := 0
	for _, t := range aergosql.Split(sql) {
		if sql[t.Start:t.End] != ";" {
			end = t.End
		}
	}
	return sql[:end] + ";"
}

// typedText writes the text of a Typed.
type typedText struct {
	*aergosql.Source
	on       *oldState
	contract *Contract
	with     map[string]bool // tables that a WITH defines
	into     int             // token of the written table or its contract; -1 for a query
	out      strings.Builder
	cuts     [][2]int // pairs of corresponding offsets in out and in the statement

	given []any             // arguments
	used  []bool            // for each argument: a parameter has taken it
	place int               // the highest position of a parameter so far, as SQLite numbers them
	n     int               // number of the last parameter
	args  map[string]any    // by the names of the text's parameters
	names map[string]string // parameter as typed -> name in the text
}

// find finds the contract: that of the written table, or of the first one that is read.
func (w *typedText) find() (err error) {
	if w.Upper(0) == "CALL" && w.Op(2, ".") {
		return w.use(w.name(1))
	}
	if why, _ := refusedStatement(w.Upper(0)); why != "" || w.Upper(0) == "CREATE" {
		return w.Fail(codeSyntax, w.Offset(0), "", "%s cannot be part of a signed transaction, which has only queries, INSERT, UPDATE, DELETE and CALL", w.Upper(0))
	}
	w.with, w.into = map[string]bool{}, -1
	first := -1
	for i := range w.Tokens {
		if w.Upper(i) == "AS" && (w.Op(i+1, "(") || strings.HasSuffix(w.Upper(i+1), "MATERIALIZED") || w.Upper(i+1) == "NOT") {
			name := i - 1
			if w.Op(name, ")") { // x(a, b) AS (…)
				for ; name > 0 && !w.Op(name, "("); name-- {
				}
				name--
			}
			w.with[w.name(name)] = true
		}
	}
	for i := range w.Tokens {
		if !w.tableAt(i) {
			continue
		}
		if first < 0 && (w.Op(i+1, ".") || !w.with[w.name(i)]) {
			first = i
		}
		if word := w.Upper(i - 1); w.into < 0 && word != "JOIN" && (word != "FROM" || w.Upper(i-2) == "DELETE") {
			w.into, first = i, i
		}
	}
	if first >= 0 {
		name := w.name(first)
		if !w.Op(first+1, ".") {
			if name, err = owner(w.on, name); err != nil {
				return err
			}
		}
		return w.use(name)
	}
	return w.Fail(codeSyntax, w.Offset(0), "write, for instance, UPDATE shop.item SET price = 900 WHERE sku = 'tea';", "the statement names no table")
}

func (w *typedText) use(contract string) (err error) {
	if IsSystem(contract) {
		return w.Fail(codeFence, w.Offset(0), "aergo grant and aergo revoke write roles, aergo deploy writes contracts", "%s belongs to the system, and nobody writes its tables", contract)
	}
	if w.contract, err = w.on.find(contract); err == nil && w.contract == nil {
		err = errNoContract(contract)
	}
	return err
}

// tableAt tells whether a table, perhaps with its contract, begins at token i.
func (w *typedText) tableAt(i int) bool {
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
func (w *typedText) write() error {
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
			if w.name(i) == w.contract.Name && w.Op(i+1, ".") && (w.contract.hasObject(w.name(i+2)) || i == 1 && w.Upper(0) == "CALL") {
				replace(i, i+1, "")
				i += 2
			}
			if w.Upper(i-1) == "INTO" || w.Op(i-1, ".") && w.Upper(i-3) == "INTO" {
				t := w.contract.Table(w.name(i))
				if w.Upper(i+1) == "AS" {
					i += 2
				}
				if t != nil && !w.Op(i+1, "(") && w.Upper(i+1) != "DEFAULT" {
					replace(i, i, w.Val(i)+" ("+strings.Join(t.writable(), ", ")+")")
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
			if v, ok := literal(w.Val(i), t.Kind, false); ok && !place && !conflict && w.Upper(i-1) != "AS" {
				if x, _ := v.(string); !utf8.ValidString(x) {
					return w.Fail(codeSyntax, t.Start, "save the script as UTF-8", "this text is not UTF-8")
				}
				replace(i, i, ":"+w.next(v))
			}
		}
	}
	w.out.WriteString(w.Text[at:])
	return w.allUsed()
}

// begins tells whether token i begins a term of ORDER BY or GROUP BY.
func (w *typedText) begins(i int) bool {
	for i--; w.Op(i, "(") || w.Op(i, "+") || w.Op(i, "-"); i-- {
	}
	return w.Upper(i) == "BY" || w.Op(i, ",")
}

func (w *typedText) name(i int) string { return aergosql.NameOf(w.Val(i)) }

// next gives the name of a new parameter with this value.
func (w *typedText) next(v any) string {
	w.n++
	name := fmt.Sprint("p", w.n)
	w.args[name] = v
	return name
}

// writable gives the columns that an INSERT without a list sets.
func (t *Table) writable() []string {
	var names []string
	for _, c := range t.Columns {
		if !c.Generated {
			names = append(names, aergosql.Name(c.Name))
		}
	}
	return names
}

// star gives the columns that the star at token i stands for, or "" if it multiplies or counts.
func (w *typedText) star(i int) (string, error) {
	alias := ""
	switch {
	case w.Op(i-1, "."):
		alias = w.name(i - 2)
	case w.Op(i-1, "("), !w.Op(i-1, ",") && !slices.Contains([]string{"SELECT", "DISTINCT", "ALL", "RETURNING"}, w.Upper(i-1)):
		return "", nil
	}
	tables, ok := w.from(i)
	var columns []string
	for _, f := range tables {
		if alias != "" && alias != f.alias {
			continue
		}
		ok = ok && (f.alias != "" || len(tables) == 1)
		for _, name := range f.columns {
			if len(tables) > 1 || name == "*" && alias != "" {
				name = aergosql.Name(f.alias) + "." + name
			}
			columns = append(columns, name)
		}
	}
	if !ok || len(columns) == 0 {
		return "", w.Fail(codeSchema, w.Offset(i), "write out the columns: another version of the contract may have others", "the star is not clear here")
	}
	return strings.Join(columns, ", "), nil
}

type fromTable struct {
	alias   string
	columns []string
}

// columnsOf gives the columns that a star stands for in a table or view, or nil if the contract has none
// of that name.
func (w *typedText) columnsOf(name string) (names []string) {
	if t := w.contract.Table(name); t != nil {
		return slicesx.Map(t.Columns, func(c Column) string { return aergosql.Name(c.Name) })
	}
	if !w.contract.hasObject(name) {
		return nil
	}
	c := &compiler{parser: &parser{contract: w.contract}, fence: newFence(w.contract)}
	defer c.close()
	if c.openSchema() != nil {
		return nil
	}
	c.conn.SetAuthorizer(nil)
	st, _, err := c.conn.Prepare("SELECT * FROM " + aergosql.Name(name))
	for i := 0; err == nil && i < st.ColumnCount(); i++ {
		names = append(names, aergosql.Name(st.ColumnName(i)))
	}
	return names
}

// from gives the tables of the SELECT or RETURNING around token i. The column of a table that the text
// itself defines is a star. It gives false if a table is unknown, or if a join merges columns.
func (w *typedText) from(i int) (list []fromTable, ok bool) {
	depth, k := 0, i
	returning := false
	for ; k >= 0 && depth >= 0; k-- { // back to the word that began this list
		if w.Op(k, ")") {
			depth++
		} else if w.Op(k, "(") {
			depth--
		}
		if word := w.Upper(k); depth == 0 && (word == "SELECT" || word == "RETURNING") {
			returning = word == "RETURNING"
			break
		}
	}
	if returning {
		j := w.into
		if w.Op(j+1, ".") {
			j += 2
		}
		columns := w.columnsOf(w.name(j))
		return []fromTable{{w.name(j), columns}}, columns != nil
	}
	depth = 0
	in := false
	for k = i; k < len(w.Tokens); k++ {
		switch word := w.Upper(k); {
		case w.Op(k, "("):
			depth++
		case w.Op(k, ")"):
			if depth--; depth < 0 {
				return list, in
			}
		case depth > 0:
		case w.Op(k, ";"), in && slices.Contains([]string{"WHERE", "GROUP", "ORDER", "LIMIT", "UNION", "EXCEPT", "INTERSECT", "WINDOW", "HAVING", "RETURNING"}, word):
			return list, in
		case word == "USING", word == "NATURAL":
			return nil, false
		case word == "FROM", in && (word == "JOIN" || w.Op(k, ",")):
			in = true
			j := k + 1
			if w.Op(j+1, ".") {
				j += 2
			}
			f := fromTable{w.name(j), []string{"*"}}
			query := w.Op(j, "(") && slices.Contains([]string{"SELECT", "VALUES", "WITH"}, w.Upper(j+1))
			if query {
				f.alias = "" // the name after AS
			}
			if query || w.Op(j+1, "(") {
				j = w.closing(j)
			} else if !w.with[f.alias] || j > k+1 {
				f.columns = w.columnsOf(f.alias)
			}
			if f.columns == nil {
				return nil, false
			}
			if w.Upper(j+1) == "AS" {
				f.alias = w.name(j + 2)
			} else if j+1 < len(w.Tokens) && (w.Tokens[j+1].Kind == aergosql.Quoted || w.Tokens[j+1].Kind == aergosql.Word && !aergosql.ReservedWord(w.Val(j+1))) {
				f.alias = w.name(j + 1)
			}
			list = append(list, f)
		}
	}
	return list, in
}

// closing gives the token that closes the next parenthesis from token i on.
func (w *typedText) closing(i int) int {
	for depth := 0; i < len(w.Tokens); i++ {
		if w.Op(i, "(") {
			depth++
		} else if w.Op(i, ")") {
			if depth--; depth == 0 {
				return i
			}
		}
	}
	return i
}

// NamesWithValues gives the names of columns that typed statements return as they were typed.
func NamesWithValues(columns []string, args map[string]any) []string {
	names := make([]string, len(columns))
	for i, name := range columns {
		names[i] = strings.NewReplacer("count(1)", "count(*)", "COUNT(1)", "COUNT(*)").Replace(WithValues(name, args)) // see countsAll
	}
	return names
}

// WithValues gives the text of typed statements with the values of its parameters in their places,
// for people. Long values are cut.
func WithValues(text string, args map[string]any) string {
	var b strings.Builder
	for _, t := range aergosql.Lex(text) {
		word := text[t.Start:t.End]
		if v, ok := args[strings.TrimPrefix(word, ":")]; ok && t.Kind == aergosql.Variable {
			word = show(v)
		}
		b.WriteString(word)
	}
	return b.String()
}

// inStatement shows the place of an error in the statement as it was typed. cuts has pairs of corresponding offsets in the
// rewritten text and in the typed statement.
func inStatement(s *aergosql.Source, cuts [][2]int, err error) error {
	var at *aergosql.Place
	f := fault.Of(err)
	if f == nil || !errors.As(err, &at) {
		return err
	}
	off := at.Off
	for _, c := range cuts {
		if at.Off >= c[0] {
			off = c[1] + at.Off - c[0]
		}
	}
	return fault.New(f.ID, f.Next, "%s\n%s", at.What, s.Excerpt(min(off, len(s.Text))))
}
