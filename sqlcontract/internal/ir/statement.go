package ir

import (
	"iter"
	"strings"
)

// Statement is one statement of an action's body. Exactly one of the pointers is set.
type Statement struct {
	Query   *Query   // SELECT, INSERT, UPDATE or DELETE; its rows are returned
	Require *Require // REQUIRE cond ELSE text
	Let     *Let     // LET :x = expr
	If      *If
	For     *For
	Return  *Return
	Emit    *Emit
	Call    *Call
	EVM     *Call // EVM (expr, …): only Args, Values and Offset are set
	Line    int   // line in Source, from 1
	Offset  int   // byte offset of the statement in Source
}

// Query is a piece of SQL that SQLite prepares. An expression is wrapped as SELECT (expr). Params
// are the names of its parameters in SQLite's order, with their sigil: ":sku", "@caller",
// ":row$price". The last one is :row.price in the source; '.' and '$' have the same length, so
// offsets stay the same.
type Query struct {
	SQL      string
	Params   []string
	ReadOnly bool
	Literal  int // bytes of the longest literal in the query or the schema
	Offset   int // byte offset of the SQL in Source

	program program
	typing  typing
}

// SourceOf gives the source text of an expression.
func (c *Contract) SourceOf(q *Query) string {
	n := len(strings.TrimSuffix(strings.TrimPrefix(Written(q), "SELECT ("), ")"))
	if q.Offset < 0 || q.Offset+n > len(c.Source) {
		return ""
	}
	return strings.Join(strings.Fields(c.Source[q.Offset:q.Offset+n]), " ")
}

// Require ends the action with AG0410 and the text unless Cond is true.
type Require struct {
	Cond *Query
	Else *Query // nil: no text
}

// Let sets a local variable. Name has no colon.
type Let struct {
	Name  string
	Value *Query
}

// If runs Then if Cond is true, otherwise Else. An ELSEIF is an If inside Else.
type If struct {
	Cond *Query
	Then []Statement
	Else []Statement
}

// For runs Body for each row of Rows. Column c of the row is the variable Row+"$"+c. All rows are
// read before the body runs first.
type For struct {
	Row  string
	Rows *Query
	Body []Statement
}

// Return ends the action. Value is a SELECT whose rows are returned, or nil for a RETURN without a
// value.
type Return struct {
	Value *Query
}

// Emit adds an event. Values is a SELECT with a column for each name.
type Emit struct {
	Event  string
	Names  []string
	Values *Query
}

// Call runs an action of the same or of another contract.
type Call struct {
	Use    *Use // nil: an action of the same contract
	Action string
	Into   string    // variable of LET :x = CALL … without its colon, or ""
	Args   []CallArg // positional arguments come first
	Values *Query    // a SELECT with a column for each argument; nil without arguments
	Offset int       // offset of the word CALL in Source

	mode CallMode
}

// CallArg is the compiler's information about an argument.
type CallArg struct {
	Name     string // "" for a positional argument
	Constant bool   // the argument is the literal Value
	Value    any
}

// Statements gives all statements of the action in source order, also inner ones.
func (a *Action) Statements() iter.Seq[*Statement] {
	return func(yield func(*Statement) bool) { walk(a.Body, yield) }
}

func walk(list []Statement, yield func(*Statement) bool) bool {
	for i := range list {
		st := &list[i]
		if !yield(st) {
			return false
		}
		if st.If != nil && !(walk(st.If.Then, yield) && walk(st.If.Else, yield)) {
			return false
		}
		if st.For != nil && !walk(st.For.Body, yield) {
			return false
		}
	}
	return true
}
