package pgcatalog

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

func (l library) addSession() {
	l.define("version() text", func(m *model, _ arguments) (any, error) {
		return "PostgreSQL " + m.host.Settings()["server_version"] + " (aergo-git)", nil
	})
	l.define("current_user|session_user|getpgusername() name", func(m *model, _ arguments) (any, error) { return m.host.User(), nil })
	l.define("current_database() name", func(m *model, _ arguments) (any, error) {
		names, err := m.host.Databases()
		return cmp.Or(names...), err
	})
	l.define("current_schema() name", func(m *model, _ arguments) (any, error) { return orNull(cmp.Or(m.currentSchemas(false)...)), nil })
	l.define("current_schemas(bool) _name", func(m *model, a arguments) (any, error) { return textArray(m.currentSchemas(a.flag(0))), nil })
	l.define("pg_get_userbyid(oid) name", func(m *model, a arguments) (any, error) {
		return cmp.Or(m.roles()[a.number(0)], fmt.Sprintf("unknown (OID=%d)", a[0])), nil
	})
	l.define("getdatabaseencoding() name", always("UTF8"))
	l.define("pg_client_encoding() name", func(m *model, _ arguments) (any, error) {
		return cmp.Or(m.host.Settings()["client_encoding"], "UTF8"), nil
	})
	l.define("pg_encoding_to_char(int4) name", func(_ *model, a arguments) (any, error) {
		if name, known := map[int64]string{-1: "", 0: "SQL_ASCII", utf8Encoding: "UTF8", 8: "LATIN1"}[a.number(0)]; known {
			return name, nil
		}
		return nil, pgvalue.Unsupported("the encoding %d", a[0])
	})
	l.define("pg_char_to_encoding(name) int4", func(_ *model, a arguments) (any, error) {
		return int64(utf8Encoding), choose(strings.EqualFold(a.text(0), "UTF8"), nil, pgvalue.Unsupported("the encoding %s", a[0]))
	})
}

func (m *model) currentSchemas(implicit bool) (names []string) {
	for _, s := range m.path {
		if implicit || slices.Contains(m.setting, s.Name) {
			names = append(names, s.Name)
		}
	}
	return names
}

func (l library) addNames() {
	l.define("format_type(oid int4) text", func(m *model, a arguments) (any, error) {
		return when(a[0] != nil, m.formatType(a.number(0), a[1])), nil
	})
	l["format_type"][0].Lax = true
	for _, alias := range []*pgvalue.Type{pgvalue.Regclass, pgvalue.Regtype, pgvalue.Regnamespace, pgvalue.Regproc, pgvalue.Regrole} {
		l.define("to_"+alias.Name+"(text) "+alias.Name, func(m *model, a arguments) (any, error) {
			oid, err := m.lookup(alias, a.text(0))
			if e, is := errors.AsType[*sqlvalue.Error](err); is && slices.Contains([]string{"3F000", "42P01", "42704", "42883"}, e.State) {
				return nil, nil
			}
			return when(strings.Trim(a.text(0), "-0123456789") != "", oid), err
		})
	}
	for kind := range strings.FieldsSeq("table type function collation conversion opclass opfamily operator statistics_obj ts_config ts_dict ts_parser ts_template") {
		class := cmp.Or(map[string]string{"table": "class", "function": "proc", "statistics_obj": "statistic_ext"}[kind], kind)
		l.define("pg_"+kind+"_is_visible(oid) bool", func(m *model, a arguments) (any, error) {
			if x := m.objects[a.number(0)]; x != nil {
				return m.visible(x), nil
			}
			return when(builtIn("pg_"+class, "oid", a[0]) != nil, true), nil
		})
	}
}

func (l library) addDefinitions() {
	l.define("pg_get_expr(text oid bool?) text", func(m *model, a arguments) (any, error) { return m.treeText(a.text(0), a.flag(2)) })
	l.define("pg_get_constraintdef(oid bool?) text", about(func(m *model, c *constraint, a arguments) any { return m.constraintDefinition(c, a.flag(1)) }))
	l.define("pg_get_indexdef(oid int4? bool) text", about(func(m *model, r *relation, a arguments) any { return m.indexDefinition(r, a.number(1), a.flag(2)) }))
	view := about(func(m *model, r *relation, _ arguments) any { return m.viewDefinition(r) })
	l.define("pg_get_viewdef(oid bool|int4?) text", view)
	l.define("pg_get_viewdef(text bool?) text", byName(view))
	l.define("pg_get_serial_sequence(text text) text", byName(serialSequence))
	l.define("pg_sequence_last_value(regclass) int8", lastValue)
	l.define("pg_get_function_arguments|pg_get_function_identity_arguments(oid) text", about(func(_ *model, p *procedure, _ arguments) any { return p.arguments() }))
	l.define("pg_get_functiondef(oid) text", about(func(_ *model, p *procedure, _ arguments) any { return p.definition() }))
	l.define("pg_get_ruledef(oid bool?) text", func(*model, arguments) (any, error) { return nil, pgvalue.Unsupported("pg_get_ruledef") })
	l.define("col_description(oid int4) text", about(func(_ *model, r *relation, a arguments) any { return r.comment(a.number(1)) }))
	l.define("obj_description(oid name?) text", about(func(_ *model, object any, a arguments) any {
		switch x := object.(type) {
		case *relation:
			return when(len(a) == 1 || a[1] == "pg_class", x.comment(0))
		case *constraint:
			return when(len(a) == 1 || a[1] == "pg_constraint", orNull(x.Comment))
		case *namespace:
			return when(x.isPublic() && (len(a) == 1 || a[1] == "pg_namespace"), publicComment)
		}
		return nil
	}))
	l.define("pg_relation_is_publishable(regclass) bool", about(func(_ *model, r *relation, _ arguments) any { return r.kind == "r" && !r.isSystem() }))
}

// byName lets a function take the name of a relation in the place of its OID.
func byName(fn function) function {
	return func(m *model, a arguments) (_ any, err error) {
		if a[0], err = m.lookup(pgvalue.Regclass, a.text(0)); err != nil {
			return nil, err
		}
		return fn(m, a)
	}
}

func errNoColumn(r *relation, name string) error {
	return pgvalue.Errorf("42703", "column %q of relation %q does not exist", name, r.name)
}

func serialSequence(m *model, a arguments) (any, error) {
	if r, is := m.objects[a.number(0)].(*relation); !is {
		return nil, nil
	} else if q := r.sequences[a.text(1)]; q != nil {
		return qualified(q.space.Name, q.name), nil
	} else if r.number(a.text(1)) == 0 {
		return nil, errNoColumn(r, a.text(1))
	}
	return nil, nil
}

func lastValue(m *model, a arguments) (any, error) {
	r, is := m.objects[a.number(0)].(*relation)
	if !is || r.sequence == nil {
		return nil, pgvalue.Errorf("42809", "%s is not a sequence", m.nameOf(pgvalue.Regclass, a.number(0)))
	}
	last, called, err := m.host.Sequences().State(r.space.Name, r.sequence)
	return when(called, last), err
}

// addAbsent adds the functions on things that a ledger does not have or does not measure.
func (l library) addAbsent() {
	for signature, result := range map[string]any{
		"pg_get_function_result|pg_get_function_sqlbody|pg_get_partkeydef(oid) text":                       nil,
		"pg_get_partition_constraintdef|pg_get_statisticsobjdef|pg_get_statisticsobjdef_columns(oid) text": nil,

		"pg_stat_get_numscans(oid) int8":                  nil,
		"pg_get_triggerdef(oid bool?) text":               nil,
		"shobj_description(oid name) text":                nil,
		"pg_tablespace_location(oid) text":                "",
		"pg_is_in_recovery() bool":                        false,
		"pg_is_other_temp_schema(oid) bool":               false,
		"pg_my_temp_schema() oid":                         int64(0),
		"pg_partition_ancestors(regclass) relid:regclass": "[]",

		"pg_partition_tree(regclass) relid:regclass parentrelid:regclass isleaf:bool level:int4": "[]",
	} {
		l.define(signature, always(result))
	}
}

// addHelpers adds the functions that need no catalog, but that only queries on it use.
func (l library) addHelpers() {
	l.define("parse_ident(text bool?) _text", parseIdent)
	l.define("pg_size_pretty(int8) text", func(_ *model, a arguments) (any, error) { return prettySize(a.number(0)), nil })
	l.define("pg_size_pretty(numeric) text", func(_ *model, a arguments) (any, error) {
		bytes, err := strconv.ParseInt(sqlvalue.CellText(a[0]), 10, 64)
		if err != nil {
			return nil, pgvalue.Unsupported("pg_size_pretty of a number that is no bigint")
		}
		return prettySize(bytes), nil
	})
	l.define("pg_get_keywords() word:text catcode:char barelabel:bool catdesc:text baredesc:text", func(*model, arguments) (any, error) { return pgvalue.Rows(keywords()) })
	l.define("pg_options_to_table(_text) option_name:text option_value:text", func(_ *model, a arguments) (any, error) {
		return eachElement(pgvalue.Text.Array, a.text(0), func(_ int, option any) [][]any {
			name, value, has := strings.Cut(fmt.Sprint(option), "=")
			return [][]any{{name, when(has, value)}}
		})
	})
	l.define("_pg_expandarray(anyarray) x:anyelement n:int4", nil)
	l["_pg_expandarray"][0].Call = func(types []pgvalue.Sized, args []any) (any, error) {
		return eachElement(types[0].Type, args[0].(string), func(i int, cell any) [][]any { return [][]any{{cell, int64(i + 1)}} })
	}
	for name, column := range map[string]string{"char_max_length": "character_maximum_length", "char_octet_length": "character_octet_length",
		"numeric_precision": "", "numeric_precision_radix": "", "numeric_scale": "", "datetime_precision": ""} {
		l.define("_pg_"+name+"(oid int4) int4", func(_ *model, a arguments) (any, error) {
			t := withModifier(cmp.Or(pgvalue.WithOID(uint32(a.number(0))), pgvalue.Unknown), int(a.number(1)))
			return sqlValue(sizes(t)[cmp.Or(column, name)], pgsql.Column{Type: pgvalue.Int4.Plain()}), nil
		})
	}
}

// prettySize writes a number of bytes in the first unit of which it has fewer than 10,240.
func prettySize(bytes int64) string {
	const limit = 10 << 10
	n, units := bytes, []string{"bytes", "kB", "MB", "GB", "TB", "PB"}
	for halves := bytes / 512; (n >= limit || n <= -limit) && len(units) > 1; halves /= 1024 {
		n, units = halves/2+halves%2, units[1:]
	}
	return fmt.Sprint(n, " ", units[0])
}
