package adhoc

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Typed is an ad-hoc statement in the form that a call signs.
type Typed struct {
	Contract string
	Code     objectstore.Hash // of the version for which it was prepared
	Text     string           // the action, see sqlcontract.IsTyped
	Args     map[string]any   // the values of its parameters
	Writes   bool             // it can change rows or emit events
	Acts     bool             // it has a CALL or an EMIT, which row changes cannot stand for
	OneRow   bool             // it is an UPDATE that depends only on the row with one primary key
	Steps    int              // the statements of the action
	Dialect  int              // of the contract
	Types    []string         // of the columns that it returns, as sqlcontract.Rows.Types gives those of dialect 2

	// Reads has the tables on whose rows the result and the gas of a write may depend, besides the rows that it writes. It is nil, and not
	// just empty, if they may depend on the whole contract. Sweeps is the table of which it writes every row, or "". The names are those of state keys.
	Reads  []string
	Sweeps string
}

// Rewrite converts one statement to the form that a call signs. It moves the values into parameters, and spells out the columns of
// an INSERT and of a star. args bind the statement's parameters as in a query. The new parameters are numbered from after+1.
func Rewrite(state Catalog, sql string, after int, args []any) (Typed, error) {
	args, err := ir.CopyArguments(args)
	if err != nil {
		return Typed{}, err
	}
	return newRewriter(state, sql, after, args).rewrite(false)
}

func newRewriter(state Catalog, sql string, after int, args []any) *rewriter {
	s := aergosql.PlainText("statement", terminated(sql))
	s.Tokens = aergosql.Split(s.Text)
	return &rewriter{Source: s, state: state, given: args, used: make([]bool, len(args)), n: after, args: map[string]any{}, names: map[string]string{}, sources: map[string]int{}, replaced: map[int]string{}}
}

func (w *rewriter) rewrite(once bool) (Typed, error) {
	if err := w.find(); err != nil {
		return Typed{}, locate(w.Source, nil, err)
	}
	if once {
		w.contract = ir.RunOnce(w.contract)
	}
	w.dialect = compiler.AdhocDialect(w.contract, w.Text)
	t, err := w.compile()
	if err != nil && w.dialect < compiler.AdhocDialect(ir.RunOnce(w.contract), w.Text) {
		err = NeedsDialect2{err}
	}
	return t, err
}

// NeedsDialect2 wraps the refusal of a statement for a contract of dialect 1 that has casts or functions of dialect 2.
type NeedsDialect2 struct{ error }

// Unwrap returns the refusal.
func (e NeedsDialect2) Unwrap() error { return e.error }

// compile writes the text for the contract that was found, and checks it.
func (w *rewriter) compile() (Typed, error) {
	s, state := w.Source, w.state
	outline, unparsed := sqltype.OutlineOf(s.Text, compiler.SchemaOf(w.contract))
	if err := w.write(outline); err != nil {
		return Typed{}, locate(s, nil, err)
	}
	t := Typed{Contract: w.contract.Name, Code: w.contract.Code, Dialect: w.contract.Dialect, Text: w.out.String(), Args: w.args}
	if most := compiler.ArgumentLimit(ir.LimitsOf(w.contract)); len(t.Args) > most {
		return t, fault.New(fault.ContractTooLarge, "Split the statement, or load the rows into a new contract: aergo import FILE", "the statement has %d values, but a transaction can have at most %d", len(t.Args), most)
	}
	with, err := state.CompileAdhoc(w.contract, t.Text, t.Args)
	if err == nil && w.open != nil {
		w.settle(ir.CompilationOf(with).AdhocTypes)
		with, err = state.CompileAdhoc(w.contract, t.Text, t.Args)
	}
	if err != nil {
		return t, locate(s, w.cuts, err)
	}
	if unparsed != nil { // the compiler has the better words for most errors
		return t, locate(s, nil, w.syntaxError(unparsed))
	}
	for st := range with.Action(t.Text).Statements() {
		t.Acts, t.Steps = t.Acts || st.Call != nil || st.Emit != nil, t.Steps+1
		t.Writes = t.Writes || t.Acts || st.Query != nil && !st.Query.ReadOnly
		if st.Query != nil && ir.TypingOf(st.Query).Results != nil {
			t.Types = slicesx.Map(ir.TypingOf(st.Query).Results, ir.TypeName)
		}
	}
	t.OneRow = updatesOneRow(w.contract, outline)
	t.Reads = tablesRead(w.contract, outline)
	t.Sweeps = sweptTable(w.contract, outline)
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
	state    Catalog
	contract *ir.Contract
	table    string // see template
	dialect  int    // of the statement
	out      strings.Builder
	cuts     [][2]int // pairs of corresponding offsets in out and in the statement

	given     []any             // arguments
	named     map[string]int    // the positions of the named ones, from 1
	used      []bool            // for each argument: a parameter has taken it
	place     int               // the highest position of a parameter so far, as SQLite numbers them
	n         int               // number of the last parameter
	args      map[string]any    // by the names of the text's parameters
	open      map[string]any    // the arguments whose cell depends on the type of their parameter
	names     map[string]string // parameter as typed -> name in the text
	nilSlices []string          // the parameters, as typed, whose argument is a nil slice
	sources   map[string]int    // see template
	replaced  map[int]string    // the parameters for literals, by their offsets
}

// find finds the contract: that of the written table, or of the first one that is read.
func (w *rewriter) find() (err error) {
	if w.Upper(0) == "CALL" && w.Op(2, ".") {
		return w.use(w.name(1))
	}
	if why, _ := sqltext.ForbiddenStatement(w.Upper(0)); why != "" || w.Upper(0) == "CREATE" {
		return w.Fail(fault.ContractSyntax, w.Offset(0), "", "%s cannot be part of a signed transaction, which has only queries, INSERT, UPDATE, DELETE and CALL", w.Upper(0))
	}
	outline, err := sqltype.OutlineOf(w.Text, nil)
	switch {
	case len(outline.Tables) > 0:
	case err != nil:
		return w.syntaxError(err)
	default:
		return w.Fail(fault.ContractSyntax, w.Offset(0), "write, for instance, UPDATE shop.item SET price = 900 WHERE sku = 'tea';", "the statement names no table")
	}
	first := outline.Tables[0]
	if first.Schema == "" {
		w.table = first.Name
		if first.Schema, err = w.state.ContractOfTable(first.Name); err != nil {
			return err
		}
	}
	if err := w.use(first.Schema); err != nil {
		return err
	}
	return w.checkOneContract(outline.Tables)
}

// checkOneContract refuses a table of another contract.
func (w *rewriter) checkOneContract(tables []sqltype.TableName) error {
	for _, t := range tables[1:] {
		if t.Schema == "" && compiler.SchemaOf(w.contract).Table("", t.Name, "") == nil {
			t.Schema, _ = w.state.ContractOfTable(t.Name) // the compiler reports an unknown table
		}
		if t.Schema != "" && t.Schema != w.contract.Name && !ir.IsSystem(t.Schema) {
			return w.Fail(fault.UnknownName, w.Offset(0), "read it with a query of its own, and pass the values", "a statement that writes %s cannot read %s.%s, which belongs to another contract", w.contract.Name, t.Schema, t.Name)
		}
	}
	return nil
}

// syntaxError shows the place of an error of the parser.
func (w *rewriter) syntaxError(err error) error {
	if e, is := errors.AsType[*sqltype.Error](err); is {
		return w.Fail(fault.ContractSyntax, e.Offset, e.Advice, "%s", e.What)
	}
	return err
}

func (w *rewriter) use(contract string) (err error) {
	if ir.IsSystem(contract) {
		return w.Fail(fault.NotDeterministic, w.Offset(0), "aergo grant and aergo revoke write roles, aergo deploy writes contracts", "%s belongs to the system, and its tables cannot be written with SQL", contract)
	}
	if w.contract, _, err = w.state.Contract(contract); err == nil && w.contract == nil {
		err = ir.NoContractError(contract)
	} else if err == nil && w.contract.Plain() != nil {
		err = plaindb.NeedsSession(contract)
	}
	return err
}

// replacement puts a text in the place of the bytes from start to end of the statement.
type replacement struct {
	start, end int
	text       string
}

// write writes the text.
func (w *rewriter) write(outline sqltype.Outline) error {
	var list []replacement
	for _, star := range outline.Stars {
		if star.Columns == nil {
			return w.Fail(fault.InvalidSchema, star.End-1, "list the columns by name: another version of the contract may have others", "the columns that * selects are ambiguous here")
		}
		list = append(list, replacement{star.Start, star.End, strings.Join(star.Columns, ", ")})
	}
	for _, fill := range outline.Fills {
		list = append(list, replacement{fill.At, fill.At, " (" + strings.Join(fill.Columns, ", ") + ")"})
	}
	for i, t := range w.Tokens {
		switch {
		case outline.Qualified[t.Start] && w.name(i) == w.contract.Name:
			list = append(list, replacement{t.Start, w.Tokens[i+1].End, ""})
		case t.Kind == aergosql.Variable:
			name, err := w.parameter(i, outline)
			if err != nil {
				return err
			}
			list = append(list, replacement{t.Start, t.End, name})
		case outline.Values[t.Start]:
			v, ok := valueOf(w.Val(i), t.Kind, w.dialect)
			if x, _ := v.(string); !utf8.ValidString(x) {
				return w.Fail(fault.ContractSyntax, t.Start, "save the script as UTF-8", "this text is not UTF-8")
			}
			if ok && (w.n < compiler.MaxArguments || !ir.CompilationOf(w.contract).Once) { // a text that is not signed may keep its values
				w.replaced[t.Start] = w.next(v)
				list = append(list, replacement{t.Start, t.End, ":" + w.replaced[t.Start]})
			}
		}
	}
	slices.SortFunc(list, func(a, b replacement) int { return cmp.Or(cmp.Compare(a.start, b.start), cmp.Compare(a.end, b.end)) })
	at := w.Offset(0)
	w.cuts = append(w.cuts, [2]int{0, at})
	for _, r := range list {
		w.out.WriteString(w.Text[at:r.start])
		w.cuts = append(w.cuts, [2]int{w.out.Len(), r.start})
		w.out.WriteString(r.text)
		if at = r.end; r.text != "" && at < len(w.Text) && isNameByte(w.Text[at]) { // as in 'a'AND
			w.out.WriteByte(' ')
		}
		w.cuts = append(w.cuts, [2]int{w.out.Len(), at})
	}
	w.out.WriteString(w.Text[at:])
	return w.allUsed()
}

func isNameByte(c byte) bool {
	return c == '_' || c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'z'
}

// valueOf returns the value of a literal. ok is false for one that the compiler must read or refuse.
func valueOf(literal string, kind aergosql.Kind, dialect int) (v any, ok bool) {
	if v, ok = sqltext.Literal(literal, kind, false); ok || dialect < 2 || kind == aergosql.Blob || literal == "9223372036854775808" {
		return v, ok
	}
	d, err := decimal.Parse(strings.ReplaceAll(literal, "_", ""))
	_, fits := sqlvalue.Type{Kind: sqlvalue.Decimal}.Cell(d) // 1e300 is too long for an argument
	return d, err == nil && fits
}

func (w *rewriter) name(i int) string { return aergosql.NameOf(w.Val(i)) }

// next gives the name of a new parameter with this value.
func (w *rewriter) next(v any) string {
	w.n++
	name := fmt.Sprint("p", w.n)
	w.args[name] = v
	return name
}
