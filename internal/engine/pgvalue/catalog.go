package pgvalue

import (
	_ "embed"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// signatures has a line for each name of an operator or function of PostgreSQL, and the lines CASTS, KEYWORDS and TYPES.
//
//go:embed signatures.txt
var signatures string

// constructs has the overloads for syntax that is no function in PostgreSQL. See [Functions].
var constructs = map[string]string{
	"ARRAY":    "anyelement;anyarray;vl",
	"[]":       "anyarray,int4;anyelement",
	"[:]":      "anyarray,int4,int4;anyarray",
	"= ANY":    "anyelement,anyarray;bool;l",
	"GREATEST": "anyelement;anyelement;vl",
	"LEAST":    "anyelement;anyelement;vl",
	"ORDER":    "anyelement;bytea",
	"ROW":      "any;json;vl",
}

// linesOf returns the rest of each line by its first word.
func linesOf(file string) map[string]string {
	lines := map[string]string{}
	for line := range strings.Lines(file) {
		name, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		lines[name] = rest
	}
	return lines
}

// facts is the content of signatures.
type facts struct {
	overloads              map[string]string
	casts, keywords, types map[string]bool
}

var postgres = sync.OnceValue(func() facts {
	lines := linesOf(signatures)
	maps.Copy(lines, constructs)
	take := func(name string) map[string]bool {
		defer delete(lines, name)
		return slicesx.Set(strings.Fields(lines[name]))
	}
	return facts{lines, take("CASTS"), take("KEYWORDS"), take("TYPES")}
})

// parseOverload reads "parameters;result;flags;names;defaults;columns", whose last parts may be missing. A result of a type that this package
// lacks is a record.
func parseOverload(name, text string) *Func {
	var parts [6][]string
	for i, part := range strings.Split(text, ";") {
		if part != "" {
			parts[i] = strings.Split(part, ",")
		}
	}
	f := &Func{Name: name, Params: slicesx.Map(parts[0], Named), Result: Named(parts[1][0]), Names: parts[3], Defaults: parts[4]}
	for _, flag := range strings.Join(parts[2], "") {
		switch flag {
		case 'v':
			f.Variadic = true
		case 'l':
			f.Lax = true
		default:
			f.Form = map[rune]Form{'s': Set, 'a': Aggregate, 'o': OrderedSet, 'w': Window}[flag]
		}
	}
	for _, column := range parts[5] {
		name, typ, _ := strings.Cut(column, ":")
		f.Columns = append(f.Columns, Field{name, Named(typ)})
	}
	return f
}

// declared returns new overloads without an implementation.
func declared(name string) (list []*Func, exists bool) {
	line, exists := postgres().overloads[name]
	for text := range strings.FieldsSeq(line) {
		list = append(list, parseOverload(name, text))
	}
	return list, exists
}

// definition implements overloads of PostgreSQL. Of two definitions for one overload, the first counts.
type definition struct {
	overloads string // names with "; " between them; after a name, a pattern in parentheses may select parameters, as for path.Match
	routine   string // the name of its Routine without the prefix, or ""
	sql       string // without a routine: the Func.SQL, in which $N is the name of the overload, and $R that of its result's type
	generic   bool   // the routine takes a Signature, because its overloads have different kinds
	body      body
}

// function defines a Routine with the name of the first overload.
func function(overloads string, fn body) definition {
	return routine(overloads[:strings.IndexAny(overloads+";", "(;")], overloads, fn)
}

// routine defines a Routine. Its first overload with a number of parameters must be able to stand for the others.
func routine(name, overloads string, fn body) definition {
	return definition{overloads: overloads, routine: name, body: fn}
}

// template defines overloads by other SQL. fn may be nil.
func template(overloads, sql string, fn body) definition {
	return definition{overloads: overloads, sql: sql, body: fn}
}

// local defines overloads whose result depends on the machine.
func local(overloads string, fn body) definition { return definition{overloads: overloads, body: fn} }

// library has what this package implements.
type library struct {
	functions map[string][]*Func
	routines  map[string][]*Routine
}

var implemented = sync.OnceValue(func() library {
	l := library{map[string][]*Func{}, map[string][]*Routine{}}
	for _, r := range helpers() {
		l.routines[r.overload.Name] = []*Routine{r}
	}
	for _, d := range slices.Concat(numberFunctions(), textFunctions(), byteaFunctions(), likeFunctions(), dateFunctions(), jsonFunctions(), jsonBuilders(),
		jsonEditors(), arrayFunctions(), seriesFunctions(), aggregates(), regexpFunctions(), mathFunctions(), formattingFunctions(), inetFunctions()) {
		for selector := range strings.SplitSeq(d.overloads, "; ") {
			for _, f := range l.selected(selector) {
				l.implement(f, d)
			}
		}
	}
	return l
})

// selected returns the overloads of a selector that have no definition yet.
func (l library) selected(selector string) (list []*Func) {
	name, pattern, restricted := strings.Cut(strings.TrimSuffix(selector, ")"), "(")
	if l.functions[name] == nil {
		l.functions[name], _ = declared(name)
	}
	for _, f := range l.functions[name] {
		params := strings.Join(slicesx.Map(f.Params, func(t *Type) string { return t.Name }), ",")
		// Like the operators of numbers, those of inet are +, & and so on, but they have another meaning.
		all := !restricted && (len(l.functions[name]) == 1 || !slices.Contains(f.Params, Inet))
		if matches, _ := path.Match(pattern, params); (matches || all) && !f.IsImplemented() {
			list = append(list, f)
		}
	}
	return list
}

func (l library) implement(f *Func, d definition) {
	if f.SQL = strings.ReplaceAll(strings.ReplaceAll(d.sql, "$N", f.Name), "$R", f.Result.Name); d.body == nil {
		return
	}
	if f.Form == Aggregate {
		f.Form = Collecting
	}
	r := &Routine{overload: f, body: d.body, typed: slices.ContainsFunc(f.Params, func(t *Type) bool { return t.IsPolymorphic() || t == Bpchar })}
	if d.generic {
		generic := *f
		generic.Params = slices.Repeat([]*Type{Any}, len(f.Params))
		r.overload, r.typed = &generic, true
	}
	f.Call = func(types []Sized, args []any) (any, error) {
		return r.run(&call{types: types, args: slices.Clone(args)})
	}
	if d.routine != "" {
		name := prefix + d.routine
		f.SQL, l.routines[name] = name+"("+r.placeholders()+")", append(l.routines[name], r)
	}
}

// IsImplemented reports whether the overload has SQL or Call.
func (f *Func) IsImplemented() bool { return f.SQL != "" || f.Call != nil }

// Functions returns the overloads that PostgreSQL has of an operator or function for the types of this package. exists is false if it lacks the name.
// The caller must not change them. These names stand for syntax:
//
//	ARRAY(variadic anyelement) anyarray     ARRAY[a, b]
//	[](anyarray, int4) anyelement           a[i]
//	[:](anyarray, int4, int4) anyarray      a[i:j]
//	= ANY(anyelement, anyarray) bool        x = ANY (a)
//	GREATEST, LEAST(variadic anyelement)
//	ORDER(anyelement) bytea                 a key that sorts and compares as an enum or an array does
//	ROW(variadic any) json                  names and values, in the form of row_to_json; the functions for JSON also take it as a Record
func Functions(name string) (list []*Func, exists bool) {
	if list = implemented().functions[name]; list != nil {
		return list, true
	}
	return declared(name)
}

// Implemented returns the overloads of PostgreSQL that have SQL or Call, in the order of their names.
func Implemented() (list []*Func) {
	all := implemented().functions
	for _, name := range slices.Sorted(maps.Keys(all)) {
		for _, f := range all[name] {
			if f.IsImplemented() && constructs[name] == "" {
				list = append(list, f)
			}
		}
	}
	return list
}

// Types returns the built-in types, with their arrays, in the order of their OIDs.
func Types() []*Type { return slicesx.Map(slices.Sorted(maps.Keys(byOID)), WithOID) }

// HasType reports whether PostgreSQL has a built-in type of this name.
func HasType(name string) bool { return postgres().types[name] }
