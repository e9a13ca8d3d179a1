package sqltype

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// signature has the types of a function of SQLite.
type signature struct {
	result Type
	params []Type // the last one repeats; Unknown where the argument's own type changes the result
}

// signatures has the functions whose result has one type. The others are in [binder.function].
var signatures = func() map[string]signature {
	all := map[string]signature{}
	add := func(names string, result Type, params ...Type) {
		for name := range strings.FieldsSeq(names) {
			all[name] = signature{result, params}
		}
	}
	add("lower upper trim ltrim rtrim replace concat concat_ws printf format soundex unistr group_concat string_agg", Text, Text)
	add("date time datetime strftime timediff sqlite_version sqlite_source_id file_type", Text, Text)
	add("json json_type json_patch json_pretty json_remove", Text, Text)
	add("typeof quote json_quote json_array json_group_array", Text, Unknown)
	add("char", Text, Integer)
	add("hex", Text, Text)
	add("length octet_length unicode unixepoch json_array_length json_error_position file_size", Integer, Text)
	add("random row_number rank dense_rank ntile", Integer, Integer)
	add("sign", Integer, Real)
	add("like glob regexp", Bool, Text)
	add("json_valid", Integer, Text, Integer)
	add("julianday", Real, Text)
	add("round", Real, Real, Integer)
	add("avg total median percentile percentile_cont percentile_disc percent_rank cume_dist", Real, Real)
	add("acos acosh asin asinh atan atan2 atanh cos cosh degrees exp ln log log10 log2 mod pi pow power radians sin sinh sqrt tan tanh", Real, Real)
	add("unhex", Blob, Text)
	add("sha256", Blob, Unknown)
	add("zeroblob randomblob", Blob, Integer)
	add("json_extract", Unknown, Text)
	return all
}()

// tableFunctions are those of SQLite.
var tableFunctions = map[string]*Routine{"json_each": jsonRows, "json_tree": jsonRows}

var jsonRows = &Routine{
	Params: []Column{{Name: "json", Type: Text}, {Name: "root", Type: Text}},
	Results: []Column{{Name: "key"}, {Name: "value"}, {Name: "type", Type: Text}, {Name: "atom"}, {Name: "id", Type: Integer},
		{Name: "parent", Type: Integer}, {Name: "fullkey", Type: Text}, {Name: "path", Type: Text}},
}

// HiddenFunction takes the name of a table, and fails. Read rules put it into ad-hoc statements, for rows that their signer may not change.
const HiddenFunction = "aergo_hidden"

// function binds the call of a function, an aggregate or a window function.
func (b *binder) function(e *expr, in *scope) value {
	args := b.exprs(e.args, in)
	if e.filter != nil {
		b.condition(e.filter, in)
	}
	if b.keys(e.order, in); e.window != nil {
		b.window(e.window, in)
	}
	if in != nil {
		if in.aggregated = in.aggregated || isAggregate(e); needsOrder(e) {
			in.calls = append(in.calls, e)
		}
	}
	if e.distinct && e.text != "count" {
		b.checkMerged(args...)
	}
	if (e.text == "min" || e.text == "max") && len(args) == 1 {
		b.breakTies(args[0])
	}
	if e.text == HiddenFunction && b.Adhoc {
		b.mayFail()
		b.requireAll(args, Text)
		return value{typ: Bool}
	}
	if strings.HasPrefix(e.text, "aergo_") && b.Schema.Routine("", e.text) == nil {
		b.refuse(e, Syntax, "no such function: "+e.text, "")
	}
	if isPostgres(e.text) && b.Schema.Routine("", e.text) == nil {
		return b.postgresFunction(e, args)
	}
	if IsSQLite(e.text) || b.Schema.Routine("", e.text) == nil {
		if v, ok := b.extendedFunction(e, args); ok {
			return v
		}
	}
	if b.forSQLite(e, args); e.text == "sum" || e.text == "abs" || strings.HasPrefix(e.text, "json") || !IsSQLite(e.text) {
		b.mayFail()
	}
	if e.text == "count" {
		b.ignore(value{row: args})
		return value{typ: Integer}
	}
	if v, ok := b.polymorphic(e.text, args); ok {
		return v
	}
	if s, ok := signatures[e.text]; ok {
		for i, v := range args {
			if e.text != "printf" && e.text != "format" || !v.typ.Extended() {
				b.argument(v, s.params[min(i, len(s.params)-1)])
			}
		}
		if e.text == "unixepoch" && len(args) > 1 && strings.Contains(unicode15.ToLower(b.sql[e.start:e.end]), "subsec") {
			return value{typ: Real}
		}
		return value{typ: s.result, float: s.result == Real}
	}
	if f := b.Schema.Routine("", e.text); f != nil && len(f.Results) == 1 {
		b.arguments(args, f.Params)
		return value{typ: f.Results[0].Type}
	}
	return value{}
}

// IsFunction tells whether the binder gives a name a meaning as a function that SQLite lacks. The scalar functions of package pgvalue
// do not count, because they yield to a routine of the schema.
func IsFunction(name string) bool {
	return name == "now" || name == "gen_random_uuid" || name == pgvalue.CollectFunction || strings.HasPrefix(name, "aergo_") || len(sqlvalue.Overloads(name)) > 0
}

// IsSQLite tells whether SQLite has a function of this name.
func IsSQLite(name string) bool {
	_, fixed := signatures[name]
	return fixed || slices.Contains(polymorphicFunctions, name)
}

// polymorphicFunctions are the functions of SQLite that have no signature.
var polymorphicFunctions = strings.Fields(`count coalesce ifnull min max nullif iif if likely unlikely likelihood first_value last_value nth_value lag lead
	abs sum ceil ceiling floor trunc substr substring instr json_object json_group_object json_set json_insert json_replace`)

// argument binds an argument of a function. SQLite converts any value to the text that a function expects.
func (b *binder) argument(v value, t Type) value {
	if t == Text {
		return b.settle(b.basic(v, t), t)
	}
	return b.require(v, t)
}

func (b *binder) arguments(args []value, params []Column) {
	for i := 0; i < len(args) && len(params) > 0; i++ {
		b.argument(args[i], params[min(i, len(params)-1)].Type)
	}
}

// polymorphic binds a function whose types depend on those of its arguments. It returns false for any other function.
func (b *binder) polymorphic(name string, args []value) (value, bool) {
	if len(args) == 0 {
		return value{typ: Text}, name == "json_object"
	}
	first, rest := args[0], args[1:]
	switch name {
	case "coalesce", "ifnull":
		return b.unify(args), true
	case "min", "max":
		if len(args) > 1 {
			b.compareAll(args, true)
		}
		return b.unify(args), true
	case "nullif":
		b.compareAll(args, false)
		if args[0].open != nil {
			return b.unify(args), true
		}
		return b.unify(args[:1]), true
	case "iif", "if":
		var results []value
		for i, v := range args {
			if i%2 == 0 && i+1 < len(args) {
				b.require(v, Bool)
			} else {
				results = append(results, v)
			}
		}
		return b.unify(results), true
	case "likely", "unlikely", "likelihood":
		return first, true
	case "first_value", "last_value", "nth_value":
		b.requireAll(rest, Integer)
		return b.unify(args[:1]), true
	case "lag", "lead":
		b.requireAll(rest[:min(1, len(rest))], Integer)
		return b.unify(append([]value{first}, rest[min(1, len(rest)):]...)), true
	case "abs", "sum", "ceil", "ceiling", "floor", "trunc":
		if first = b.require(first, Real); first.typ == Double {
			return value{typ: Double}, true
		} else if !first.typ.numeric() {
			return value{}, true
		}
		return value{typ: common(first.typ, Integer), float: first.float}, true
	case "substr", "substring":
		b.requireAll(rest, Integer)
		if first = b.settle(b.basic(first, Text), Text); first.typ == Blob || first.typ == Unknown {
			return value{typ: first.typ}, true
		}
		return value{typ: Text}, true
	case "instr":
		t := Text
		if first.typ == Blob {
			t = Blob
		}
		for _, v := range args {
			b.settle(b.basic(v, t), t)
		}
		return value{typ: Integer}, true
	case "json_object", "json_group_object", "json_set", "json_insert", "json_replace":
		edits := !strings.HasSuffix(name, "object") // the document comes before the pairs of a path and a value
		for i, v := range args {
			if i == 0 || i%2 == 1 == edits {
				b.settle(v, Text)
			}
		}
		return value{typ: Text}, true
	}
	return value{}, false
}

// IsAggregate reports whether a function is an aggregate, whatever its arguments are.
func IsAggregate(name string) bool { return isAggregate(&expr{kind: callExpr, text: name}) }
