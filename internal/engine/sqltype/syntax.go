package sqltype

import "github.com/aergo-git/aergo-git/internal/engine/sqlvalue"

// The syntax tree keeps what affects names, types and the order of rows. Names are in lower case unless a comment says otherwise.

// span is a part of the statement, by offsets.
type span struct{ start, end int }

// name is a name with its place.
type name struct {
	span
	text string
}

// exprKind is the form of an expression.
type exprKind uint8

const (
	constantExpr exprKind = iota // the number, blob or NULL text, of the type typ
	literalExpr                  // the quoted literal text
	paramExpr                    // the parameter text, with its number
	columnExpr                   // [[schema.]table.]text
	callExpr                     // text(args), with the clauses of an aggregate or window function in filter and window
	clockExpr                    // the keyword text, such as current_date
	defaultExpr                  // DEFAULT
	castExpr                     // CAST(args[0] AS to), args[0]::to, or a literal after its type
	operatorExpr                 // the operator text, in upper case and without NOT, applied to args
	caseExpr                     // CASE [subject] WHEN args[0] THEN args[1] … [ELSE the last of an odd number]
	rowExpr                      // (args)
	queryExpr                    // (query)
	existsExpr                   // EXISTS (query)
	inQueryExpr                  // args[0] IN (query)
	starExpr                     // a column that a star stands for; text is its SQL
)

// expr is an expression. Its span is without the parentheses around it.
type expr struct {
	span
	kind          exprKind
	typ           Type // of a quoted literal, the binder sets it
	number        int
	text          string
	head          span // the operator, or the name of the function or column
	schema, table name
	args          []*expr
	subject       *expr
	query         *query

	// Of a cast:
	to       sqlvalue.Type // Any for a type that only SQLite may know
	syntax   []span        // its words, which go if a function replaces it
	standard bool          // it is written as CAST(…), which SQLite can run

	// Of a call:
	distinct bool
	order    []*expr // ORDER BY after the arguments
	open     int     // offset of the opening parenthesis
	close    int     // offset of the closing parenthesis
	filter   *expr
	window   *window

	// Set by the binder:
	cast    bool         // it is wrapped in a CAST
	ignored bool         // it is counted as a use of a parameter that needs no type
	reads   []columnRead // the columns that it names
}

// window is what follows OVER.
type window struct {
	span                // of the definition, without its parentheses
	named       bool    // it refers to a window of the WINDOW clause
	keys        []*expr // of PARTITION BY and ORDER BY
	sorted      bool    // it has an ORDER BY
	keysEnd     int     // offset after the keys
	bounds      []*expr // before PRECEDING and FOLLOWING
	ranged      bool    // the bounds are distances between values of the last key
	countedRows bool    // the frame counts ROWS
}

// query is a SELECT or VALUES, or a compound of them.
type query struct {
	span
	with     []*commonTable
	arms     []*arm // each row of VALUES is an arm
	distinct bool   // an operator other than UNION ALL joins the arms
	order    []*expr
	orderEnd int     // offset after the arms and ORDER BY
	limits   []*expr // LIMIT and OFFSET
}

// commonTable is a table that WITH defines, or a view.
type commonTable struct {
	name    string
	columns []name
	query   *query
}

// arm is one SELECT of a query, or one row of VALUES.
type arm struct {
	span
	values     bool
	distinct   bool
	items      []*item
	from       []*source
	conditions []*expr // ON and WHERE
	where      *expr
	groups     []*expr
	having     *expr
	windows    []*window
}

// item is an entry of a select list or of RETURNING.
type item struct {
	span
	expr  *expr  // nil for a star
	table name   // before the star
	alias string // as written
}

// source is an entry of FROM, or the table that a statement writes.
type source struct {
	span         // without the alias
	schema, name name
	alias        string
	aliased      bool   // the alias is written
	indexed      bool   // INDEXED BY follows
	revision     string // after AS OF, as written
	called       bool   // it is a table function with args
	args         []*expr
	query        *query
	nested       []*source // a join in parentheses
	natural      bool
	outer        bool // an outer join adds it
	using        []name

	entry                 span  // with the alias and INDEXED BY
	on                    *expr // nil if it has no ON
	joinEnd               int   // offset after its ON or USING
	keepsLeft, keepsRight bool  // the join keeps the rows of that side that have no match
	cross                 bool  // CROSS JOIN adds it
}

// assignment is SET columns = value.
type assignment struct {
	columns []name
	value   *expr
}

// statement is a query, a write or a call.
type statement struct {
	query *query // of a query or an INSERT

	with       []*commonTable
	target     *source // of a write; for a call, the action and its arguments
	insert     bool
	columns    []name // of an INSERT; for a call, the name of each argument or ""
	columnsAt  int    // offset where an INSERT has or could have its list of columns
	overriding span   // OVERRIDING SYSTEM VALUE
	defaults   span   // DEFAULT VALUES
	set        []assignment
	body       arm     // FROM and WHERE of a write, and the conditions of its upserts
	conflicts  []*expr // the targets of its upserts
	returning  []*item

	resolvesConflicts bool // it has REPLACE, OR or ON CONFLICT
	replaces          bool // it is REPLACE or INSERT OR REPLACE
	upserts           bool // it has ON CONFLICT
	passes            bool // it stands for a CALL or an EMIT, and its query has their arguments
}

// trigger is a CREATE TRIGGER.
type trigger struct {
	event   string // INSERT, UPDATE or DELETE, as written
	table   *source
	columns []name // after UPDATE OF
	when    *expr
	body    []*statement
}

// index is a CREATE INDEX.
type index struct {
	table    *source
	keys     []*expr
	where    *expr
	isUnique bool
}
