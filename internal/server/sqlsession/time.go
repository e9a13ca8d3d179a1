package sqlsession

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// convertTimes checks each time.Time among the arguments against the type of its parameter. For a date or time it stays as it is,
// and for a number it becomes milliseconds since 1970. Any other use is refused, because SQLite would store that number in a text
// column, or compare it with a date in one, without an error.
func (s *Session) convertTimes(r *repo.Repository, revision string, st Statement, args []any) ([]any, error) {
	if !slices.ContainsFunc(args, func(arg any) bool { _, is := valueOf(arg).(time.Time); return is }) {
		return args, nil
	}
	p := newParser(st.Text)
	uses, err := s.parameterUses(r, revision, p, args)
	if err != nil {
		return nil, err
	}
	strict := st.Kind != Call // an action checks its own arguments

	converted, isNumber := slices.Clone(args), map[int]bool{}
	for _, u := range uses {
		when, is := valueOf(args[u.arg]).(time.Time)
		before, seen := isNumber[u.arg]
		if !is || u.unused && seen {
			continue
		}
		number := u.unused || u.typ == sqltype.Integer || u.typ == sqltype.Real
		moment := u.typ.Kind().HasDay() || u.typ == sqltype.Time
		if strict && (!number && !moment || seen && before != number) {
			return nil, p.Fail(fault.AmbiguousTime, u.offset, "Pass t.UnixMilli() for an integer, or t.UTC().Format(layout) with the layout of the text.",
				"a time.Time is passed as a DATE, a TIMESTAMP or milliseconds since 1970, but this parameter is not assigned to or compared with such a column")
		}
		if isNumber[u.arg] = !moment; moment {
			continue
		}
		converted[u.arg] = when.UnixMilli()
		if named, is := args[u.arg].(sqlcontract.Named); is {
			converted[u.arg] = sqlcontract.Named{Name: named.Name, Value: when.UnixMilli()}
		}
	}
	return converted, nil
}

func valueOf(arg any) any {
	if named, is := arg.(sqlcontract.Named); is {
		return named.Value
	}
	return arg
}

// parameterUse is one place where a statement has a parameter.
type parameterUse struct {
	offset, arg int
	typ         sqltype.Type
	unused      bool // any type fits
}

// parameterUses asks the binder for the type of each place that gets an argument. The places that any type fits come last.
func (s *Session) parameterUses(r *repo.Repository, revision string, p parser, args []any) ([]parameterUse, error) {
	infos, err := r.Ledger().Contracts(revision)
	if err != nil {
		return nil, err
	}
	present, err := Deployed(r.Ledger(), revision, infos)
	if err == nil {
		present, err = s.Contracts(r, present)
	}
	if err != nil {
		return nil, err
	}
	sql, uses := numberParameters(p, args)
	declared := make([]sqltype.Type, len(uses))
	for i, u := range uses {
		if _, is := valueOf(args[u.arg]).(int64); is {
			declared[i] = sqltype.Integer
		}
	}
	schema := NewLedgerSchema(r.Ledger(), revision, present)
	spans, rest := Split(sql)
	for _, span := range append(spans, Span{Start: rest, End: len(sql)}) {
		d, _ := sqltype.Describe(sql[span.Start:span.End], declared, schema) // running the statement reports its errors
		for i, typ := range d.Params[:min(len(d.Params), len(uses))] {
			if typ != sqltype.Unknown {
				uses[i].typ, uses[i].unused = typ, d.Unused[i]
			}
		}
	}
	unused := slices.DeleteFunc(slices.Clone(uses), func(u parameterUse) bool { return !u.unused })
	return append(slices.DeleteFunc(uses, func(u parameterUse) bool { return u.unused }), unused...), schema.Err()
}

// numberParameters gives each place of a parameter a number of its own. It finds the arguments by name, or by the positions that
// SQLite gives to parameters.
func numberParameters(p parser, args []any) (sql string, uses []parameterUse) {
	byName := map[string]int{}
	for i, arg := range args {
		if named, is := arg.(sqlcontract.Named); is {
			byName[aergosql.Fold(named.Name)] = i
		}
	}
	var out strings.Builder
	positions, highest, at := map[string]int{}, 0, 0
	for i, t := range p.Tokens {
		if t.Kind != aergosql.Variable {
			continue
		}
		text := aergosql.Fold(p.Val(i))
		position, err := strconv.Atoi(text[1:])
		if err != nil && text[0] != '@' { // a value of the system, such as @time, has no position
			if position = positions[text]; position == 0 || text == "?" {
				position = highest + 1
			}
		}
		positions[text], highest = position, max(highest, position)
		arg, named := byName[text[1:]]
		if !named {
			arg = position - 1
		}
		if arg >= 0 && arg < len(args) {
			uses = append(uses, parameterUse{offset: t.Start, arg: arg})
			text = "?" + strconv.Itoa(len(uses))
		} else if text[0] != '@' {
			text = "NULL" // running the statement reports the missing argument
		}
		out.WriteString(p.Text[at:t.Start] + text)
		at = t.End
	}
	return out.String() + p.Text[at:], uses
}
