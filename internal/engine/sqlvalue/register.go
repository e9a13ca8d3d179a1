package sqlvalue

import (
	"cmp"
	"errors"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
)

// Conn is a *sqlite.Conn. This package does not import SQLite, because the verifier of short proofs uses its types.
type Conn interface {
	CreateFunction(name string, nArg int, deterministic bool, fn func(args []any) (any, error)) error
	CreateAggregate(name string, nArg int, start func() aggregateState) error
	CreateCollation(name string, compare func(a, b string) int) error
}

// aggregateState is sqlite.Aggregate.
type aggregateState = interface {
	Add(args []any) error
	Remove(args []any) error
	Value() (any, error)
}

// Register defines the functions of all overloads and the collations of all kinds on c, and these functions:
//
//	aergo_assign(value, 'INTEGER', 'DECIMAL(12,2)', 'table.column')   is Assign, with the Target of its error
//	aergo_cast(value, 'TEXT', 'DATE')                                 is Cast
//	aergo_unquote(json)                                               is the text that ->> gives for a JSON value
//
// Each gives NULL if an argument is NULL.
func Register(c Conn) error {
	types := recentTypes{}
	assign := func(args []any) (any, error) {
		cell, err := types.convert(args, Assignment)
		if e, ok := errors.AsType[*Error](err); ok {
			e.Target, _ = args[3].(string)
		}
		return cell, err
	}
	cast := func(args []any) (any, error) { return types.convert(args, Explicit) }
	err := errors.Join(
		c.CreateFunction("aergo_assign", 4, true, strict(assign)),
		c.CreateFunction("aergo_cast", 3, true, strict(cast)),
		c.CreateFunction("aergo_unquote", 1, true, strict(unquoteFunction)),
		createCollations(c, Decimal, decimalOrder()),
		createCollations(c, Interval, collate(parseInterval, interval.compare)),
		createCollations(c, JSONB, collate(parseJSON, document.compare)),
	)
	for _, o := range catalog().all {
		if err != nil {
			break
		}
		if o.Aggregate {
			err = c.CreateAggregate(o.SQL, len(o.Params), o.start)
		} else {
			err = c.CreateFunction(o.SQL, len(o.Params), true, strict(o.call))
		}
	}
	return err
}

// Bytewise follows the name of a collation in that of its twin, which orders the forms of equal values by their bytes.
const Bytewise = "_bytewise"

func createCollations(c Conn, k Kind, compare func(a, b string) int) error {
	return errors.Join(
		c.CreateCollation(k.Collation(), compare),
		c.CreateCollation(k.Collation()+Bytewise, func(a, b string) int { return cmp.Or(compare(a, b), strings.Compare(a, b)) }),
	)
}

// IsFunction reports whether Register defines a SQLite function of this name, which is in lower case.
func IsFunction(name string) bool {
	return name == "aergo_assign" || name == "aergo_cast" || name == "aergo_unquote" || strings.HasPrefix(name, "aergo_") && catalog().bySQL[name]
}

// strict gives NULL in place of calling fn with a NULL.
func strict(fn func([]any) (any, error)) func([]any) (any, error) {
	return func(args []any) (any, error) {
		for _, arg := range args {
			if arg == nil {
				return nil, nil
			}
		}
		return fn(args)
	}
}

// recentTypes spares the parsing of the type names that a statement passes for each row.
type recentTypes map[string]Type

// Bounds of recentTypes, because a statement can pass any text as a name.
const (
	maxRecentTypes = 256
	maxTypeName    = 32 // bytes
)

func (r recentTypes) of(arg any) Type {
	name, _ := arg.(string)
	t, known := r[name]
	if known {
		return t
	}
	t = Of(name)
	if len(r) == maxRecentTypes {
		clear(r)
	}
	if len(name) <= maxTypeName {
		r[name] = t
	}
	return t
}

// convert converts a value, whose type and new type follow it in args. Most amounts fit as they are, and then need no allocation.
func (r recentTypes) convert(args []any, place Conversion) (any, error) {
	from, to := r.of(args[1]).Kind, r.of(args[2])
	if text, ok := args[0].(string); ok && to.Kind == Decimal && (from == Decimal || from == Any) {
		if d, err := decimal.Parse(text); err == nil && d.String() == text && to.holds(d) {
			return args[0], nil
		}
	}
	return convert(args[0], from, to, place)
}

func unquoteFunction(args []any) (any, error) {
	text, err := toText(args[0])
	if err != nil {
		return nil, err
	}
	if n := len(text); n >= 2 && text[0] == '"' && text[n-1] == '"' && !strings.ContainsFunc(text[1:n-1], func(r rune) bool { return r < ' ' || r > '~' || r == '"' || r == '\\' }) {
		return text[1 : n-1], nil
	}
	return jsonText(text)
}

// collate returns a total order on all texts: those that parse in the order of their values, then the others bytewise.
func collate[T any](parse func(string) (T, error), compare func(T, T) int) func(a, b string) int {
	return func(a, b string) int {
		if a == b {
			return 0
		}
		x, xErr := parse(a)
		y, yErr := parse(b)
		switch {
		case xErr == nil && yErr == nil:
			return compare(x, y)
		case xErr == nil:
			return -1
		case yErr == nil:
			return 1
		}
		return strings.Compare(a, b)
	}
}
