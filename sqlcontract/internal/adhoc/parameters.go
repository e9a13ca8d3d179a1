package adhoc

import (
	"slices"
	"strconv"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/goarg"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// parameter returns the parameter of the signed text for token i: ?, ?2, $2, :name, @name or $name. A value that every action
// knows, such as @caller, stays as it is unless an argument has its name.
func (w *rewriter) parameter(i int, outline sqltype.Outline) (string, error) {
	typed := aergosql.Fold(w.Val(i))
	if name, ok := w.names[typed]; ok && typed != "?" {
		return name, nil
	}
	if typed != "?" && slices.Contains(w.nilSlices, typed) {
		return w.nilSliceAt(i, outline), nil
	}
	if w.named == nil {
		w.named = map[string]int{}
		for k, v := range slices.Backward(w.given) {
			if n, named := v.(ir.Named); named {
				w.named[aergosql.Fold(n.Name)] = k + 1
			}
		}
	}
	k := w.named[typed[1:]] - 1
	if slices.Contains(ir.ContextValues, typed) {
		if k < 0 {
			return typed, nil
		}
		if w.hasParameter(":"+typed[1:]) || w.hasParameter("$"+typed[1:]) {
			return "", w.Fail(fault.ArgumentMismatch, w.Offset(i), "give the argument another name", "%s may mean the argument %s or the value of the system", typed, typed[1:])
		}
	}
	position, err := strconv.Atoi(typed[1:])
	if err != nil { // as in SQLite, ? and a name take the position after the highest one so far
		position = w.place + 1
	}
	w.place = max(w.place, position)
	if k < 0 && (err == nil || typed == "?") && position >= 1 && position <= len(w.given) {
		if _, named := w.given[position-1].(ir.Named); !named {
			k = position - 1
		}
	}
	if k < 0 {
		return "", w.Fail(fault.ArgumentMismatch, w.Offset(i), "", "the parameter %s has no value", typed)
	}
	v := w.given[k]
	if n, named := v.(ir.Named); named {
		v = n.Value
	}
	w.used[k] = true
	if goarg.IsNilSlice(v) {
		w.nilSlices = append(w.nilSlices, typed)
		return w.nilSliceAt(i, outline), nil
	}
	cell := ir.FromGo(v, "INTEGER")
	if w.dialect > 1 {
		cell = ir.FromGo(v, "ANY")
	} else if n, whole := wholeNumber(v); whole {
		cell = n
	} else if !wire.Basic(cell) {
		return "", w.Fail(fault.ArgumentMismatch, w.Offset(i), "pass an integer, a text, bytes or NULL", "the parameter %s is a %T, which a contract of dialect 1 cannot store", typed, v)
	}
	name := w.next(cell)
	w.sources[name] = k
	if _, text := cell.(string); !text && w.dialect > 1 && ir.ParameterType(v) == sqltype.Open {
		if w.open == nil {
			w.open = map[string]any{}
		}
		w.open[name], w.args[name] = v, ""
	}
	w.names[typed] = ":" + name
	return w.names[typed], nil
}

// nilSliceAt returns a new parameter for a nil slice at token i. Each place gets its own, since their values may differ.
func (w *rewriter) nilSliceAt(i int, outline sqltype.Outline) string {
	notNull := outline.NotNull.HasOffset(w.Offset(i)) && !w.inNullableArgument(w.Tokens[i])
	return ":" + w.next(ir.NilSlice(notNull))
}

// inNullableArgument reports whether the statement is a CALL that passes a token to a parameter which accepts NULL.
func (w *rewriter) inNullableArgument(token aergosql.Token) bool {
	call, _ := ParseCall(w.Text) // the compiler reports what is wrong with it
	if call == nil {
		return false
	}
	action := w.contract.Action(call.Action)
	at := slices.IndexFunc(call.expressions, func(e []aergosql.Token) bool { return slices.Contains(e, token) })
	if action == nil || at < 0 {
		return false
	}

	param, found := call.parameterOf(action, at)
	return found && ir.Accepts(param, nil)
}

// wholeNumber returns the integer that a decimal such as 12.00 is.
func wholeNumber(v any) (n int64, whole bool) {
	d, is := ir.FromGo(v, "ANY").(decimal.Decimal)
	n, whole = d.Int64()
	return n, is && whole
}

// settle converts the arguments whose cell depends on the type of their parameter. A time.Time that meets no extended type
// becomes milliseconds, as in dialect 1.
func (w *rewriter) settle(types map[string]sqltype.Type) {
	for name, v := range w.open {
		w.args[name] = ir.FromGo(v, types[":"+name].Kind().String())
	}
}

func (w *rewriter) hasParameter(name string) bool {
	return slices.ContainsFunc(w.Tokens, func(t aergosql.Token) bool {
		return t.Kind == aergosql.Variable && aergosql.Fold(w.Text[t.Start:t.End]) == name
	})
}

// allUsed fails if no parameter has taken some argument. Dialect 1 allows spare names, so that several statements can
// share one list of arguments.
func (w *rewriter) allUsed() error {
	for k, used := range w.used {
		if used {
			continue
		}
		n, named := w.given[k].(ir.Named)
		if !named {
			return fault.New(fault.ArgumentMismatch, "", "the statement got %d values, but has no parameter for value %d", len(w.given), k+1)
		}
		first := w.named[aergosql.Fold(n.Name)]
		givenTwice := first > 0 && w.used[first-1]
		if w.dialect > 1 || givenTwice {
			return fault.New(fault.ArgumentMismatch, "", "no parameter of the statement takes the argument %s, or it is given twice", n.Name)
		}
	}
	return nil
}
