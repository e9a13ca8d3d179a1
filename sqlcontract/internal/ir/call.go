package ir

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// EachCall calls fn for the CALLs of an action in source order.
func EachCall(a *Action, fn func(*Call)) {
	for st := range a.Statements() {
		if st.Call != nil {
			fn(st.Call)
		}
	}
}

// CallMismatch says why a CALL cannot work, or gives "". It ignores what is known only at run time:
// values and roles.
func CallMismatch(k *Call, from, to *Action) string {
	switch {
	case to.Constructor:
		return "it is a CONSTRUCTOR, which runs only at the first deploy"
	case k.Use != nil && (to.Visibility == Owner || to.Visibility == Private):
		return "it is " + unicode15.ToUpper(to.Visibility.String()) + ", so other contracts cannot call it"
	case from.ReadOnly && !to.ReadOnly:
		return "the READONLY action " + from.Name + " can call only READONLY actions"
	case k.Into != "" && len(to.Returns) != 1:
		return fmt.Sprintf("it returns %d columns, but LET takes only one", len(to.Returns))
	}
	args, err := MatchArguments(k, to)
	if err != nil {
		return err.Error()
	}
	for i, p := range to.Params {
		if x := args[i]; x >= 0 && k.Args[x].Constant && !convertible(p, k.Args[x].Value) {
			return ":" + p.Name + " is " + p.Type + ", not " + TypeOf(k.Args[x].Value)
		}
	}
	return ""
}

// ArgumentError says which argument of a CALL is wrong, and why.
type ArgumentError struct{ Name, why string }

func (e *ArgumentError) Error() string { return e.why }

// MatchArguments gives for each parameter the index of its argument, or -1 for the default.
func MatchArguments(k *Call, to *Action) ([]int, error) {
	args := slices.Repeat([]int{-1}, len(to.Params))
	for x, arg := range k.Args {
		i := x
		if arg.Name != "" {
			i = slices.IndexFunc(to.Params, func(p Param) bool { return p.Name == arg.Name })
		}
		switch {
		case i < 0:
			return nil, &ArgumentError{arg.Name, "it has no parameter :" + arg.Name}
		case i >= len(to.Params):
			return nil, &ArgumentError{fmt.Sprint(x + 1), fmt.Sprintf("it takes %s, not %d", aergosql.Plural(len(to.Params), "argument"), len(k.Args))}
		case args[i] >= 0:
			return nil, &ArgumentError{arg.Name, ":" + arg.Name + " is given twice"}
		}
		args[i] = x
	}
	for i, p := range to.Params {
		if args[i] < 0 && !p.HasDefault {
			return nil, &ArgumentError{p.Name, ":" + p.Name + " is missing"}
		}
	}
	return args, nil
}

// convertible tells whether a parameter accepts a value, perhaps after a conversion.
func convertible(p Param, v any) bool {
	_, err := Take(p, v)
	return err == nil
}

// ErrType is the error of Take for a value that the parameter does not take, where no more can be said.
var ErrType = errors.New("the value has another type")

// Take returns the cell that a parameter holds for an argument. Only the types of dialect 2 convert it.
func Take(p Param, v any) (any, error) {
	switch {
	case v != nil && p.Type != "" && !IsBasicType(p.Type):
		return Argument(v, p.Type)
	case !Accepts(p, v):
		return nil, ErrType
	}
	return v, nil
}

// Accepts tells whether a parameter accepts a value: it has the type, or it is NULL and so is the
// default. A parameter of ad-hoc statements has no type, and accepts every value.
func Accepts(p Param, v any) bool {
	if p.Type == "" {
		return v == nil || HasType(v, TypeOf(v))
	}
	return HasType(v, p.Type) || v == nil && p.HasDefault && p.Default == nil
}
