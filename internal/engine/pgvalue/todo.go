package pgvalue

import (
	"context"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// Functions returns the overloads that PostgreSQL has of an operator or function for the types of this package. exists is false if it lacks the name.
func Functions(name string) (list []*Func, exists bool) { panic("todo") }

// HasType reports whether PostgreSQL has a built-in type of this name.
func HasType(name string) bool { panic("todo") }

// With returns the type with the numbers in parentheses after its name.
func (t *Type) With(numbers ...int) (Sized, error) { panic("todo") }

// String is format_type.
func (t Sized) String() string { panic("todo") }

// Modifier returns the atttypmod.
func (t Sized) Modifier() int32 { panic("todo") }

// Stored returns the type of dialect 2 for a column.
func (t Sized) Stored() sqlvalue.Type { panic("todo") }

// Input reads the text of a value, and applies the modifier as an assignment does. zone is the session's time zone, or "" for UTC.
func (t Sized) Input(text, zone string) (cell any, err error) { panic("todo") }

// Output writes a cell or a SQL value, which is not NULL.
func (t Sized) Output(v any, zone string) (string, error) { panic("todo") }

// Receive is Input for the binary format.
func (t Sized) Receive(data []byte) (cell any, err error) { panic("todo") }

// Send is Output for the binary format.
func (t Sized) Send(v any) ([]byte, error) { panic("todo") }

// Converts returns where PostgreSQL lets a value change its type, also through its text.
func Converts(from, to *Type) sqlvalue.Conversion { panic("todo") }

// Cast returns the Scalar of one argument that converts a value and applies the modifier. Its SQL is $1 if no cell changes.
func Cast(from, to Sized, explicit bool) *Func { panic("todo") }

// Signature encodes types for $T.
func Signature(types []Sized) string { panic("todo") }

// ArrayOf returns the array of some cells.
func ArrayOf(elem *Type, cells []any) (string, error) { panic("todo") }

// Elements returns the cells of an array.
func (t *Type) Elements(array string) ([]any, error) { panic("todo") }

// Rows returns a JSON array with an array for each row. An integer or boolean is a number, a bytea its hexadecimal digits, and any other cell its text.
func Rows(rows [][]any) (string, error) { panic("todo") }

// Register defines the functions on a connection, besides those of sqlvalue.Register. session gives the context of the running statement, and may be nil.
func Register(c *sqlite.Conn, session func() context.Context) error { panic("todo") }

// Original turns the calls in an expression, which come from the SQL of Scalars and casts, back into the SQL of PostgreSQL.
func Original(sql string) string { panic("todo") }

// The translator also writes these. Functions has the first group under these names:
//
//	ARRAY(variadic anyelement) anyarray, lax      ARRAY[a, b]
//	[](anyarray, int4) anyelement                 a[i]
//	[:](anyarray, int4, int4) anyarray            a[i:j]
//	= ANY(anyelement, anyarray) bool, lax         x = ANY (a)
//	GREATEST, LEAST(variadic anyelement), lax
//	ORDER(anyelement) bytea                       a key that sorts and compares as an enum or an array does
//	ROW(variadic any) json, lax                   names and values, in the form of row_to_json
//
//	pg_collect(x)          aggregate and window function: all values, also NULL, in one BLOB; NULL for no rows
//	pg_rows(list, …)       the Rows whose columns are these results of pg_collect
//	pg_zip(rows, width, …) several Rows side by side, padded with NULL; rows may be NULL
//	pg_one_row(count)      1, or SQLSTATE 21000 if count > 1
//	pg_limit(n), pg_offset(n)  n; for NULL, -1 and 0; SQLSTATE 2201W and 2201X if n is negative
