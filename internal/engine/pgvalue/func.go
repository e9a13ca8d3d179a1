package pgvalue

import "context"

// Func is one overload of an operator, a function or an aggregate. If it has neither SQL nor Call, only PostgreSQL has it.
type Func struct {
	Name     string // an operator with one parameter is a prefix operator
	Params   []*Type
	Names    []string // of the parameters, if they have any
	Defaults []string // the input texts for the last parameters, which a call may leave out
	Variadic bool     // the last parameter repeats, at least once
	Result   *Type
	Columns  []Field // of a Set with several columns, or with a named one
	Form     Form
	Lax      bool // Call also gets NULL; otherwise that gives NULL

	// SQL is its call in dialect 2. $1, $2… stand for one argument, $* for all, $T for the quoted Signature of their types, and $(…) for the
	// arguments of an aggregate with its clauses. Without SQL the session runs Call, so a result may depend on it or on the machine.
	SQL string
	// Call computes the result from cells. A Set returns that of Rows.
	Call func(types []Sized, args []any) (any, error)
}

// Form says how a function is called.
type Form uint8

// The forms.
const (
	Scalar     Form = iota
	Set             // it gives the JSON of Rows
	Aggregate       // also a window function
	Collecting      // an aggregate that is a Scalar over the result of pg_collect for each argument
	OrderedSet      // a Scalar over its direct arguments, and pg_collect for the sorted one
	Window
)

// Field is a column of a function's result.
type Field struct {
	Name string
	Type *Type
}

// SessionFunction is the SQL function that calls the function of WithSession. No signed text can have it.
const SessionFunction = "pg_session"

type sessionKey struct{}

// WithSession returns a context in whose statements SessionFunction calls fn with its SQL values.
func WithSession(ctx context.Context, fn func(args []any) (any, error)) context.Context {
	return context.WithValue(ctx, sessionKey{}, fn)
}
