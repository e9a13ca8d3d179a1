package sqltype

import (
	"cmp"
	"slices"
)

// Env has what a statement can see besides the schema, and the rules that apply to it.
type Env struct {
	Schema Schema

	// Param returns the type of a parameter, given as it is written and by the number that SQLite gives it. Unknown means that
	// it can have any basic type.
	Param func(written string, number int) Type

	// Cancelled is asked now and then, unless it is nil. Once it returns true, the result of Bind is of no use.
	Cancelled func() bool

	// Replayed marks SQL that decides a hash. Its numbers with a fraction are exact, its clock is the transaction's, and the
	// result must not depend on SQLite's plan: the binder supplies the order of rows or refuses.
	Replayed bool
	// Once allows results that depend on the machine or on the plan although Replayed is set, because only the results are signed.
	Once bool

	// Numbered writes each parameter as ?N. SQLite needs quadratic time for many names.
	Numbered bool

	Adhoc    bool   // the statement may call HiddenFunction
	Fixed    bool   // the value must depend on the row alone, as in a CHECK or an index
	Migrates bool   // the statement may choose the values of columns that are GENERATED ALWAYS AS IDENTITY
	Site     string // names the statement within its contract, so that two places generate different UUIDs
}

// Bound is a statement in the form that SQLite runs.
type Bound struct {
	SQL     string
	Columns []Column     // nil if the statement returns no rows, or if the number of its columns is not known
	Params  map[int]Type // by number: the extended types that Open and Real parameters have taken
	NotNull NotNull
	Uses    []Use

	Extended    bool // SQL needs the functions and collations of package sqlvalue
	Scans       bool // it reads a table
	Speculative bool // an expression that can fail is evaluated on rows that the plan chooses

	places []place
}

// Use is a name in the statement that stands for a table or view of the schema, or for one of its columns.
type Use struct {
	Start, End int
	Table      *Table
	Column     string // empty if the name is the table's
	Star       bool   // the place is a star, which stands for this column and others
	Written    bool   // the name is in the column list of an INSERT, or before the = of a SET
	Result     bool   // the name is also that of a result column
}

// Origin returns the offset in the original statement that corresponds to one in SQL.
func (b Bound) Origin(offset int) int {
	i, _ := slices.BinarySearchFunc(b.places, offset+1, func(p place, offset int) int { return cmp.Compare(p.edited, offset) })
	if i == 0 {
		return offset
	}
	p := b.places[i-1]
	return p.start + min(offset-p.edited, p.end-p.start)
}

// Bind resolves the names and types of a SELECT, VALUES, INSERT, UPDATE or DELETE, or of a CREATE VIEW, INDEX or TRIGGER, and
// rewrites it for SQLite. What involves only basic types keeps SQLite's meaning.
//
// The error is an [*Error]. With an error, SQL is still set: if it has a misspelled name, SQLite's error says more.
func Bind(sql string, env Env) (Bound, error) {
	return bind(sql, env, func(p *parser) func(*binder) *relation {
		switch {
		case p.sees("CREATE", "VIEW"):
			view := p.view()
			return func(b *binder) *relation { return b.defined(&definition{commonTable: view}) }
		case p.sees("CREATE", "TRIGGER"):
			t := p.trigger()
			return func(b *binder) *relation { return b.trigger(t) }
		case p.sees("CREATE"):
			x := p.index()
			return func(b *binder) *relation { return b.index(x) }
		}
		s := p.statement()
		return func(b *binder) *relation { return b.statement(s, nil) }
	})
}

// BindExpression is Bind for an expression of a table's definition, which sees the columns of one row unless row is nil. Its
// value is stored in the column into of the table, or is a condition if into is nil.
func BindExpression(sql string, env Env, table, row *Table, into *Column) (Bound, error) {
	return bind(sql, env, func(p *parser) func(*binder) *relation {
		e := p.expr()
		return func(b *binder) *relation {
			in := &scope{}
			if row != nil {
				in.tables = []*rangeTable{b.stored(&source{alias: row.Name}, row)}
			}
			if into == nil {
				b.condition(e, in)
				return nil
			}
			b.site = table.Name + "." + into.Name
			b.store(b.expr(e, in), table, into)
			return nil
		}
	})
}

// bind parses a text with parse, and binds it with the function that parse returns.
func bind(sql string, env Env, parse func(*parser) func(*binder) *relation) (Bound, error) {
	var b *binder
	var result *relation
	untilExact(func(exact *fractions) {
		p := newParser(sql)
		p.numbers, p.cancelled = map[string]int{}, env.Cancelled
		b = newBinder(p, env, exact)
		run := parse(p)
		if p.end(); p.failed {
			b.err = p.failure
			return
		}
		result = run(b)
	})
	bound := Bound{Columns: b.resultColumns(result), Params: b.settled, Uses: b.uses, Extended: b.extended, Scans: b.scans, Speculative: b.speculative}
	bound.NotNull = b.notNull
	b.keepNames()
	bound.SQL, bound.places = b.edited(span{0, len(sql)})
	return bound, b.failure()
}

// fractions has the numbers with a fraction that are exact in a query, by their offsets. Such a number is a Real, as it is in
// SQLite, unless its value meets a Decimal.
type fractions struct {
	exact map[int]bool
	all   bool
	grown bool
}

// maxPasses is how often a statement is bound before all its numbers count as exact.
const maxPasses = 3

// untilExact binds a statement again while that finds more numbers that are exact.
func untilExact(pass func(*fractions)) {
	f := &fractions{}
	for n := 1; n == 1 || f.grown; n++ {
		f.grown, f.all = false, n > maxPasses
		pass(f)
	}
}

// binder resolves the names of one statement or view, and gives its expressions their types.
type binder struct {
	*work
	Env
	sql      string
	search   []string // the schemas in which an unqualified table is looked for first
	revision string   // of the tables of a view that is read AS OF a revision
	exact    *fractions
	err      *Error // the first one

	describing bool        // it works for Describe
	verbatim   bool        // for Describe: SQLite runs the text as it is, because it defines a view
	params     []parameter // for Describe
	settled    map[int]Type

	edits    []edit
	replaced map[span]int // index in edits
	results  []result
	uses     []Use
	notNull  NotNull

	survey *survey // nil unless it works for a Planner

	outlining bool // it works for OutlineOf
	stars     []Star
	fills     []Fill

	// Logs of what has been bound. An expression finds what it contains by their growth.
	reads      []columnRead
	inexact    []*expr // numbers with a fraction that are not exact
	collations int

	scanning int    // the number of enclosing clauses that are evaluated for rows in the order of a plan
	site     string // of a DEFAULT
	uuids    int
}

// work is shared by the binders of a statement and of the views that it reads.
type work struct {
	depth, steps int
	exhausted    bool
	cancelled    func() bool             // see Env
	views        map[[3]string]*relation // by schema, name and revision

	extended, scans, speculative bool // see Bound
}

func newBinder(p *parser, env Env, exact *fractions) *binder {
	b := &binder{work: &work{cancelled: env.Cancelled}, Env: env, sql: p.sql, exact: exact, outlining: p.outline != nil}
	if !env.Migrates { // there, a table without old. is the new one
		b.search = p.qualifiers()
	}
	return b
}

// parameter is what Describe knows about a parameter.
type parameter struct {
	typ      Type
	declared bool // the client has chosen the type
	uses     int
	ignored  int  // uses where its type cannot change the result
	needed   bool // it is compared with a value of unknown type
}

// refuse records an error at an expression, which may be nil.
func (b *binder) refuse(at *expr, cause Cause, what, advice string) {
	if b.err == nil && (cause != Unordered || !b.Once) {
		if b.err = (&Error{Cause: cause, What: what, Advice: advice}); at != nil {
			b.err.Offset = at.start
		}
	}
}

// differs records that SQLite gives the statement another meaning than PostgreSQL. That is an error only for Describe.
func (b *binder) differs(cause Cause, what, advice string) {
	if b.describing {
		b.refuse(nil, cause, what, advice)
	}
}

// failure returns the first error, or nil.
func (b *binder) failure() error {
	if b.exhausted {
		return errTooComplex
	}
	if b.err == nil {
		return nil
	}
	return b.err
}

// spend counts steps of work, and tells whether the work may go on.
func (w *work) spend(steps int) bool {
	w.steps += steps
	w.exhausted = w.exhausted || w.steps > maxSteps || w.depth > maxDepth || w.cancelled != nil && w.cancelled()
	return !w.exhausted
}

// enter counts a level of nesting, which the caller ends with leave.
func (w *work) enter() bool {
	w.depth++
	return w.spend(1)
}

func (w *work) leave() { w.depth-- }

// fieldSteps is the cost of copying a column. It bounds the memory that stars can take.
const fieldSteps = 100
