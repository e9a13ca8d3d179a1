package sqltype

// The syntax tree keeps what affects names and types. Names are in lower case unless a comment says otherwise.

// exprKind is the form of an expression.
type exprKind uint8

const (
	constantExpr exprKind = iota // a number, a blob or NULL, of the type typ
	literalExpr                  // the quoted literal text
	paramExpr                    // ?number
	columnExpr                   // [[schema.]table.]text
	callExpr                     // text(args), with the clauses of an aggregate or window function in filter and window
	castExpr                     // CAST(args[0] AS typ)
	operatorExpr                 // the operator text, in upper case and without NOT, applied to args
	caseExpr                     // CASE [subject] WHEN args[0] THEN args[1] … [ELSE the last of an odd number]
	rowExpr                      // (args)
	queryExpr                    // (query)
	existsExpr                   // EXISTS (query)
	inQueryExpr                  // args[0] IN (query)
)

// expr is an expression.
type expr struct {
	kind          exprKind
	typ           Type // of a quoted literal, the binder sets it
	cast          bool // the binder has wrapped it in a CAST
	ignored       bool // the binder has counted it as a use of a parameter that needs no type
	start, end    int  // offsets in the statement
	number        int
	text          string
	schema, table string
	args          []*expr
	subject       *expr
	filter        *expr
	window        *window
	query         *query
}

// window has the expressions of a window definition, or of the ORDER BY of an aggregate.
type window struct {
	keys   []*expr // of PARTITION BY and ORDER BY
	bounds []*expr // before PRECEDING and FOLLOWING
	ranged bool    // the bounds are distances between values of the last key, not numbers of rows
}

// query is a SELECT or VALUES, or a compound of them.
type query struct {
	with   []*commonTable
	arms   []*arm // each row of VALUES is an arm
	order  []*expr
	limits []*expr // LIMIT and OFFSET
}

// commonTable is a table that WITH defines, or a view.
type commonTable struct {
	name    string
	columns []string
	query   *query
}

// arm is one SELECT of a query.
type arm struct {
	items      []item
	from       []*source
	conditions []*expr // ON, WHERE and HAVING
	groups     []*expr
	windows    []*window
}

// item is an entry of a select list or of RETURNING.
type item struct {
	expr  *expr  // nil for a star
	table string // before the star
	alias string // as written
}

// source is an entry of FROM, or the table that a statement writes.
type source struct {
	schema, name, alias string
	revision            string // after AS OF, as written
	called              bool   // it is a table function with args
	args                []*expr
	query               *query
	nested              []*source // a join in parentheses
	natural             bool
	using               []string
}

// assignment is SET columns = value.
type assignment struct {
	columns []string
	value   *expr
}

// statement is a query, a write or a call.
type statement struct {
	query *query // of a query or an INSERT

	with      []*commonTable
	target    *source  // of a write; for a call, the action and its arguments
	columns   []string // of an INSERT; for a call, the name of each argument or ""
	set       []assignment
	body      arm // FROM and WHERE of a write, and the expressions of its upserts
	returning []item
}
