package pgsql

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// candidate is an overload that takes the number and the names of some arguments.
type candidate struct {
	*pgvalue.Func
	places []int           // for each argument: its place among the parameters
	params []*pgvalue.Type // for each argument
}

func isOperator(name string) bool { return strings.Trim(name, "+-*/<>=~!@#%^&|`?") == "" }

// signature writes a call with the types of its arguments.
func signature(name string, args []*expr) string {
	types := slicesx.Map(args, func(e *expr) string { return e.SQL })
	if isOperator(name) {
		return "operator " + strings.Join(slices.Insert(types, len(types)-1, name), " ")
	}
	return "function " + name + "(" + commas(types) + ")"
}

func (t *translator) overloads(name string) (list []*pgvalue.Func, exists bool) {
	if list = t.catalog.Functions(name); len(list) > 0 {
		return list, true
	}
	return pgvalue.Functions(name)
}

// resolve chooses an overload. It returns the converted arguments in the order of the parameters, and the type of the result. names has those of the last arguments.
func (t *translator) resolve(name string, args []*expr, names []string) (*pgvalue.Func, []*expr, pgvalue.Sized) {
	all, exists := t.overloads(name)
	args = t.styledArguments(name, args)
	types := typesOf(slicesx.Map(args, scalar))
	var list []candidate
	for _, f := range all {
		if c, ok := candidateOf(f, len(args), names); ok && c.accepts(types) {
			list = append(list, c)
		}
	}
	switch list = best(list, types, isOperator(name)); {
	case len(list) > 1:
		panic(errorf("42725", "%s is not unique", signature(name, args)))
	case len(list) == 0 && (!exists && !pgvalue.HasType(name) || slices.ContainsFunc(all, (*pgvalue.Func).IsImplemented) && !allUnknown(types)):
		panic(errorf("42883", "%s does not exist", signature(name, args)))
	case len(list) == 0, !list[0].IsImplemented():
		panic(unsupported("%s", signature(name, args)))
	}
	args, result := t.arguments(list[0], args)
	return list[0].Func, args, result
}

func allUnknown(types []*pgvalue.Type) bool {
	return len(types) > 0 && !slices.ContainsFunc(types, func(t *pgvalue.Type) bool { return t != pgvalue.Unknown })
}

func candidateOf(f *pgvalue.Func, n int, names []string) (c candidate, ok bool) {
	if c.Func = f; n > len(f.Params) && !f.Variadic {
		return c, false
	}
	required := len(f.Params) - len(f.Defaults)
	for place := range n {
		if named := place - (n - len(names)); named >= 0 {
			if place = slices.Index(f.Names, names[named]); place < 0 || slices.Contains(c.places, place) {
				return c, false
			}
		}
		if c.places, c.params = append(c.places, place), append(c.params, f.Params[min(place, len(f.Params)-1)]); place < len(f.Params)-len(f.Defaults) {
			required--
		}
	}
	return c, required == 0
}

// strictArrays has the operators that take only arrays of the same type.
var strictArrays = []string{"@>", "<@", "&&"}

// element returns the type for which the polymorphic parameters stand. It is nil if the arguments do not fit them, and Unknown if none has a type.
func (c candidate) element(types []*pgvalue.Type) *pgvalue.Type {
	var all []*pgvalue.Type
	for i, t := range types {
		switch p := c.params[i]; {
		case !p.IsPolymorphic() || p == pgvalue.Any || t == pgvalue.Unknown:
		case p == pgvalue.AnyArray && t.Elem != nil:
			all = append(all, t.Elem)
		case p == pgvalue.AnyArray, t.Elem != nil && (p == pgvalue.AnyNonArray || slices.Contains(c.params, pgvalue.AnyArray)):
			return nil
		default:
			all = append(all, t)
		}
	}
	if len(all) == 0 {
		return pgvalue.Unknown
	} else if common, other := commonType(all); other == nil && (all[0].Is(all[len(all)-1]) || !slices.Contains(strictArrays, c.Name)) {
		return common
	}
	return nil
}

func (c candidate) accepts(types []*pgvalue.Type) bool {
	for i, p := range c.params {
		if !p.IsPolymorphic() && !converts(types[i], p, sqlvalue.Implicit) {
			return false
		}
	}
	return c.element(types) != nil
}

// keepBest returns the candidates with the highest number of matching arguments.
func keepBest(list []candidate, types []*pgvalue.Type, matches func(arg, param *pgvalue.Type) bool) (kept []candidate) {
	most := 0
	for _, c := range list {
		n := 0
		for i, p := range c.params {
			if matches(types[i], p) {
				n++
			}
		}
		if n > most {
			most, kept = n, nil
		}
		if n == most {
			kept = append(kept, c)
		}
	}
	return kept
}

// prefer returns the candidates that match, or all if none does.
func prefer(list []candidate, match func(candidate) bool) []candidate {
	if kept := slices.DeleteFunc(slices.Clone(list), func(c candidate) bool { return !match(c) }); len(kept) > 0 {
		return kept
	}
	return list
}

// best applies the steps of https://www.postgresql.org/docs/15/typeconv-oper.html.
func best(list []candidate, types []*pgvalue.Type, operator bool) []candidate {
	if len(list) < 2 {
		return list
	}
	known := slices.Compact(slices.DeleteFunc(slices.Clone(types), func(t *pgvalue.Type) bool { return t == pgvalue.Unknown }))
	assumed := types
	if len(known) == 1 {
		assumed = slices.Repeat(known, len(types))
	}
	if operator {
		list = prefer(list, func(c candidate) bool { return slices.Equal(c.params, assumed) })
	}
	list = keepBest(list, types, (*pgvalue.Type).Is)
	list = keepBest(list, types, func(arg, p *pgvalue.Type) bool { return arg.Is(p) || p.IsPreferred() && p.Category == arg.Category })
	list = prefer(byCategory(list, types), func(c candidate) bool { return c.accepts(assumed) })
	return prefer(list, func(c candidate) bool { return !c.Variadic })
}

// byCategory keeps the candidates that take each unknown argument as a string, or as the preferred type of the only category.
func byCategory(list []candidate, types []*pgvalue.Type) []candidate {
	wanted := map[int]*pgvalue.Type{}
	for i, t := range types {
		if t != pgvalue.Unknown {
			continue
		}
		some := prefer(list, func(c candidate) bool { return c.params[i].Category == pgvalue.Strings })
		if slices.ContainsFunc(some, func(c candidate) bool { return c.params[i].Category != some[0].params[i].Category }) {
			return list
		}
		wanted[i] = prefer(some, func(c candidate) bool { return c.params[i].IsPreferred() })[0].params[i]
	}
	return prefer(list, func(c candidate) bool {
		for i, t := range wanted {
			if c.params[i].Category != t.Category || c.params[i].IsPreferred() != t.IsPreferred() {
				return false
			}
		}
		return true
	})
}

// arguments converts the arguments for an overload, and adds its defaults.
func (t *translator) arguments(c candidate, given []*expr) (args []*expr, result pgvalue.Sized) {
	element := c.element(typesOf(given))
	actual := func(p *pgvalue.Type) *pgvalue.Type {
		if !p.IsPolymorphic() {
			return p
		} else if element == pgvalue.Unknown && len(given) > 1 {
			panic(unsupported("%s", signature(c.Name, given)))
		} else if element == pgvalue.Unknown {
			panic(errorf("42804", "could not determine polymorphic type because input has type unknown"))
		} else if p == pgvalue.AnyArray {
			return arrayOf(element)
		}
		return element
	}
	args = make([]*expr, max(len(given), len(c.Params)))
	for i, e := range given {
		switch p := c.params[i]; {
		case p == pgvalue.Any && e.param > 0, p == pgvalue.AnyArray && e.Elem == element:
		case p == pgvalue.Any:
			e = t.known(e)
		default:
			e = t.coerce(e, actual(p))
		}
		if e.IsAlias() && c.params[i].IsPolymorphic() && !c.Result.IsPolymorphic() && c.Result.Kind.Storage() == "TEXT" { // it takes the value's text
			e = t.cast(e, pgvalue.Text.Plain())
		}
		args[c.places[i]] = e
	}
	for i, input := range c.Defaults {
		if at := len(c.Params) - len(c.Defaults) + i; args[at] == nil {
			args[at] = t.settle(text(input), c.Params[at])
		}
	}
	if result = actual(c.Result).Plain(); cmp.Or(result.Elem, result.Type) == pgvalue.Bpchar { // its length says how to pad it
		result = sameLength(args, result.Type)
	}
	return args, result
}

func sameLength(args []*expr, result *pgvalue.Type) pgvalue.Sized {
	var sizes []pgvalue.Sized
	for _, e := range args {
		if cmp.Or(e.Elem, e.Type) == pgvalue.Bpchar {
			sizes = append(sizes, pgvalue.Sized{Type: result, Limited: e.Limited, Size: e.Size})
		}
	}
	refuseIf(len(slices.Compact(sizes)) != 1, "a function of character values of different lengths")
	return sizes[0]
}
