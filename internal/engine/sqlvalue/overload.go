package sqlvalue

import (
	"math"
	"strings"
	"sync"

	"github.com/aergo-git/aergo-git/decimal"
)

// Overload is an operator or a function for certain kinds of arguments. Its SQLite function also takes an argument that converts
// implicitly, and a text for any kind.
type Overload struct {
	Name      string // "+", "-", "*", "/", "%", or the name of a function in lower case
	Params    []Kind
	Result    Kind
	SQL       string // the name of the SQLite function
	Aggregate bool   // it is also a window function
	Local     bool   // the result may differ between machines, so only a query may use it

	call  func(args []any) (any, error) // no argument is nil
	start func() aggregateState
}

// Overloads returns the overloads of an operator or a function. Of two that fit equally well, the first is to be taken. The caller
// must not change them.
func Overloads(name string) []Overload { return catalog().byName[name] }

// Call computes the cell that an overload gives, unless it is an aggregate.
func (o Overload) Call(args []any) (any, error) { return strict(o.call)(args) }

type index struct {
	all    []Overload
	byName map[string][]Overload
	bySQL  map[string]bool
}

var catalog = sync.OnceValue(func() index {
	words := map[string]string{"+": "add", "-": "subtract", "*": "multiply", "/": "divide", "%": "remainder"}
	x := index{table(), map[string][]Overload{}, map[string]bool{}}
	for i := range x.all {
		o := &x.all[i]
		parts := []string{"aergo", o.Name}
		if word, ok := words[o.Name]; ok {
			parts[1] = word
		}
		if o.Local {
			parts = append(parts, "local")
		}
		for _, k := range o.Params {
			parts = append(parts, lower(k.String()))
		}
		o.SQL = strings.Join(parts, "_")
		x.byName[o.Name], x.bySQL[o.SQL] = append(x.byName[o.Name], *o), true
	}
	return x
})

// form is how a function sees the values of a kind: as the Go type T. write checks the range of a result.
type form[T any] struct {
	kind  Kind
	read  func(any) (T, error)
	write func(T) (any, error)
}

var (
	integers = form[int64]{Integer, exact(func(v any) (int64, error) { return toInteger(v, false) }), asCell[int64]}
	texts    = form[string]{Text, toText, asCell[string]}
	booleans = form[bool]{Boolean, func(v any) (bool, error) { return toBoolean(v, Explicit) }, asCell[bool]}
	reals    = form[float64]{Real, toReal, func(f float64) (any, error) { return boxed(checkReal(f)) }}
	decimals = form[decimal.Decimal]{Decimal, exact(toDecimal), func(d decimal.Decimal) (any, error) { return boxed(d, checkDecimal(d)) }}

	dates, times, timestamps, instants = moments(Date), moments(Time), moments(Timestamp), moments(TimestampTZ)
	intervals                          = form[interval]{Interval, fromText(Interval, parseInterval), func(v interval) (any, error) { return boxed(v.format()) }}

	textsOrNull = form[any]{kind: Text, write: asCell[any]}
)

func asCell[T any](v T) (any, error) { return v, nil }

// exact refuses the REAL that SQLite makes of an integer that overflows.
func exact[T any](read func(any) (T, error)) func(any) (T, error) {
	return func(v any) (x T, err error) {
		if f, ok := v.(float64); ok && math.Abs(f) >= 1<<63 {
			return x, outOfRange(nil, Integer)
		}
		return read(v)
	}
}

func fromText[T any](k Kind, parse func(string) (T, error)) func(any) (T, error) {
	return func(v any) (x T, err error) {
		if text, ok := v.(string); ok {
			return parse(text)
		}
		return x, invalid(v, k)
	}
}

func moments(k Kind) form[moment] {
	return form[moment]{k, fromText(k, func(text string) (moment, error) { return parseMoment(text, k) }), func(m moment) (any, error) { return boxed(m.format(k)) }}
}

// result writes what a function has returned.
func (f form[T]) result(v T, err error) (any, error) {
	if err != nil {
		return nil, err
	}
	return f.write(v)
}

// arg reads v, unless *err holds the error of an earlier argument.
func (f form[T]) arg(v any, err *error) (x T) {
	if *err == nil {
		x, *err = f.read(v)
	}
	return x
}

func unary[A, R any](name string, a form[A], r form[R], fn func(A) R) Overload {
	return Overload{Name: name, Params: []Kind{a.kind}, Result: r.kind, call: func(args []any) (any, error) {
		x, err := a.read(args[0])
		if err != nil {
			return nil, err
		}
		return r.write(fn(x))
	}}
}

func binary[A, B, R any](name string, a form[A], b form[B], r form[R], fn func(A, B) R) Overload {
	return checked(name, a, b, r, func(x A, y B) (R, error) { return fn(x, y), nil })
}

// checked is binary for a function that can fail.
func checked[A, B, R any](name string, a form[A], b form[B], r form[R], fn func(A, B) (R, error)) Overload {
	return Overload{Name: name, Params: []Kind{a.kind, b.kind}, Result: r.kind, call: func(args []any) (any, error) {
		x, err := a.read(args[0])
		if err != nil {
			return nil, err
		}
		y, err := b.read(args[1])
		if err != nil {
			return nil, err
		}
		return r.result(fn(x, y))
	}}
}

func ternary[A, B, C, R any](name string, a form[A], b form[B], c form[C], r form[R], fn func(A, B, C) (R, error)) Overload {
	return Overload{Name: name, Params: []Kind{a.kind, b.kind, c.kind}, Result: r.kind, call: func(args []any) (_ any, err error) {
		x, y, z := a.arg(args[0], &err), b.arg(args[1], &err), c.arg(args[2], &err)
		if err != nil {
			return nil, err
		}
		return r.result(fn(x, y, z))
	}}
}

func aggregate[T any](name string, f form[T], start func() total[T]) Overload {
	return Overload{Name: name, Params: []Kind{f.kind}, Result: f.kind, Aggregate: true, start: func() aggregateState {
		return &accumulator[T]{read: f.read, total: start()}
	}}
}

func swapped[A, B, R any](fn func(A, B) R) func(B, A) R { return func(b B, a A) R { return fn(a, b) } }

func local(o Overload) Overload {
	o.Local = true
	return o
}
