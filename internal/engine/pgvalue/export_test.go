package pgvalue

import (
	"fmt"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// Constructs returns the overloads that stand for syntax.
func Constructs() (list []*Func) {
	for _, name := range slices.Sorted(maps.Keys(constructs)) {
		list = append(list, implemented().functions[name]...)
	}
	return list
}

// Syntax returns a call as PostgreSQL writes it.
func (f *Func) Syntax(args []string) string { return f.syntax(args) }

// Param returns the declared type of an argument.
func (f *Func) Param(i int) *Type { return f.param(i) }

// Collects reports whether an argument is a result of pg_collect.
func (f *Func) Collects(i int) bool { return f.collects(i) }

// StateOf returns the SQLSTATE of an error.
func StateOf(err error) string { return stateOf(err) }

// Routines returns a line for each routine that SQL can reach: its name, its number of arguments, and the overload that it is.
func Routines() (lines []string) {
	for name, list := range implemented().routines {
		for _, r := range list {
			if f, n := r.overload, r.first()+len(r.overload.Params); RoutineFor(name, n) == r {
				lines = append(lines, fmt.Sprintf("%s %d %s(%s) %s", name, n, f.Name, Signature(slicesx.Map(f.Params, (*Type).Plain)), f.Result.Name))
			}
		}
	}
	slices.Sort(lines)
	return lines
}
