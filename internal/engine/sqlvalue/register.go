package sqlvalue

import (
	"cmp"
	"errors"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// Register defines the functions of all overloads and the collations of all kinds on c, and these functions:
//
//	aergo_assign(value, 'INTEGER', 'DECIMAL(12,2)', 'table.column')   is Assign, with the Target of its error
//	aergo_cast(value, 'TEXT', 'DATE')                                 is Cast
//	aergo_unquote(json)                                               is the text that ->> gives for a JSON value
//
// Each gives NULL if an argument is NULL.
func Register(c *sqlite.Conn) error {
	var from, to lastType
	assign := func(args []any) (any, error) {
		kind, t := from.of(args[1]).Kind, to.of(args[2])
		if text, ok := args[0].(string); ok && kind == Decimal && t.Kind == Decimal { // the usual sum fits as it is
			if d, err := decimal.Parse(text); err == nil && d.String() == text && t.holds(d) {
				return args[0], nil
			}
		}
		cell, err := Assign(args[0], kind, t)
		if e, ok := errors.AsType[*Error](err); ok {
			e.Target, _ = args[3].(string)
		}
		return cell, err
	}
	cast := func(args []any) (any, error) { return Cast(args[0], from.of(args[1]).Kind, to.of(args[2])) }
	err := errors.Join(
		c.CreateFunction("aergo_assign", 4, true, strict(assign)),
		c.CreateFunction("aergo_cast", 3, true, strict(cast)),
		c.CreateFunction("aergo_unquote", 1, true, strict(unquoteFunction)),
		createCollations(c, Decimal, collate(decimal.Parse, decimal.Decimal.Cmp)),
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

func createCollations(c *sqlite.Conn, k Kind, compare func(a, b string) int) error {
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

// lastType spares the parsing of a type name that is the same as in the call before.
type lastType struct {
	name string
	t    Type
}

func (l *lastType) of(arg any) Type {
	if name, _ := arg.(string); name != l.name {
		l.name, l.t = name, Of(name)
	}
	return l.t
}

func unquoteFunction(args []any) (any, error) {
	text, err := toText(args[0])
	if err != nil {
		return nil, err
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
