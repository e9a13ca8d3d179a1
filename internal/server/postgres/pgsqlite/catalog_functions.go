package pgsqlite

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
)

// functions registers PostgreSQL's functions about the catalog.
func (k *catalog) functions(c *session) {
	fn := func(name string, do func(a []any) any) {
		if k.err == nil {
			k.err = k.CreateFunction(name, -1, true, func(a []any) (any, error) {
				v := do(a)
				if err, wrong := v.(error); wrong {
					return nil, err
				}
				return v, nil
			})
		}
	}
	one := func(v any, names ...string) {
		for _, name := range names {
			fn(name, func([]any) any { return v })
		}
	}
	number := func(v any) int64 {
		n, ok := v.(int64)
		if !ok {
			_, _ = fmt.Sscan(fmt.Sprint(v), &n)
		}
		return n
	}
	fn("regexp", func(a []any) any { // x REGEXP y calls regexp(y, x)
		re, err := regexp.Compile(fmt.Sprint(a[0]))
		if a[0] == nil || a[1] == nil {
			return nil
		}
		if err != nil {
			return err
		}
		return map[bool]int64{true: 1}[re.MatchString(fmt.Sprint(a[1]))]
	})
	fn("in_array", func(a []any) any {
		return map[bool]int64{true: 1}[slices.Contains(elements(fmt.Sprint(a[1])), fmt.Sprint(a[0]))]
	})
	fn("json_of", func(a []any) any { // an array, which we keep as {1,2} or, like indkey, as 1 2
		if a[0] == nil {
			return "[]"
		}
		list := elements(fmt.Sprint(a[0]))
		for i, x := range list {
			if _, err := strconv.Atoi(x); err != nil {
				text, _ := json.Marshal(x)
				list[i] = string(text)
			}
		}
		return "[" + strings.Join(list, ",") + "]"
	})
	fn("array_item", func(a []any) any { return item(a[0]) })
	fn("array_of", func(a []any) any { return array(a) })
	fn("format_type", func(a []any) any {
		if a[0] == nil {
			return nil
		}
		modifier := int64(-1)
		if len(a) > 1 && a[1] != nil {
			modifier = number(a[1])
		}
		return formatType(uint32(number(a[0])), modifier)
	})
	fn("regclass", func(a []any) any { // OID to name, or name to OID
		if _, text := a[0].(string); !text {
			if name := k.names[number(a[0])]; name != "" {
				return name
			}
			return a[0]
		}
		if n := number(a[0]); n != 0 {
			return n
		}
		for n, name := range k.names {
			if want := strings.ReplaceAll(fmt.Sprint(a[0]), `"`, ""); name == want || strings.HasSuffix(name, "."+want) {
				return n
			}
		}
		return nil
	})
	text := func(a []any) any {
		if t, ok := k.texts[number(a[0])]; ok {
			return t
		}
		return nil
	}
	for _, name := range []string{"pg_get_constraintdef", "pg_get_function_arguments", "pg_get_function_identity_arguments", "pg_get_viewdef"} {
		fn(name, text)
	}
	fn("pg_get_indexdef", func(a []any) any { // of the whole index, or the name of a column
		if n := int(number(a[min(1, len(a)-1)])); len(a) == 3 && n > 0 && n <= len(k.indexed[number(a[0])]) {
			return k.indexed[number(a[0])][n-1]
		}
		return text(a)
	})
	fn("element", func(a []any) any { // x[1] or x[1:2]. Indexes start at 1 in the form {1,2}, and at 0 in the form 1 2
		if a[0] == nil {
			return nil
		}
		list, first := elements(fmt.Sprint(a[0])), 0
		if strings.HasPrefix(fmt.Sprint(a[0]), "{") {
			first = 1
		}
		n := int(number(a[1])) - first
		if len(a) == 3 {
			from := min(max(n, 0), len(list))
			return array(list[from:max(from, min(int(number(a[2]))-first+1, len(list)))])
		}
		if n < 0 || n >= len(list) {
			return nil
		}
		if i, err := strconv.ParseInt(list[n], 10, 64); err == nil {
			return i
		}
		return list[n]
	})
	fn("series", func(a []any) any {
		var list []string
		for n := number(a[0]); n <= number(a[1]) && len(list) < 1000; n++ {
			list = append(list, fmt.Sprint(n))
		}
		return array(list)
	})
	for _, name := range []string{"array_lower", "array_upper", "array_length"} {
		fn(name, func(a []any) any {
			n := int64(len(elements(fmt.Sprint(a[0]))))
			if a[0] == nil || n == 0 {
				return nil
			}
			if name == "array_lower" {
				return int64(1)
			}
			return n
		})
	}
	fn("string_to_array", func(a []any) any {
		if a[0] == nil || a[0] == "" {
			return "{}"
		}
		return array(strings.Split(fmt.Sprint(a[0]), fmt.Sprint(a[1])))
	})
	fn("parse_ident", func(a []any) any { // shop.item
		var list []string
		for _, x := range words(fmt.Sprint(a[0])) {
			if x.kind != mark {
				list = append(list, x.name())
			}
		}
		return array(list)
	})
	fn("format", func(a []any) any {
		list := a[1:]
		return verbs().ReplaceAllStringFunc(fmt.Sprint(a[0]), func(verb string) string {
			if verb == "%%" || len(list) == 0 {
				return "%"
			}
			x := list[0]
			switch list = list[1:]; {
			case verb == "%I":
				return ident(fmt.Sprint(x))
			case verb == "%L":
				return "'" + strings.ReplaceAll(fmt.Sprint(x), "'", "''") + "'"
			case x == nil:
				return ""
			}
			return fmt.Sprint(x)
		})
	})
	fn("set_config", func(a []any) any {
		if len(a) != 3 {
			return pgclient.NewError("42883", "set_config takes a name, a value, and whether it is local", "")
		}
		value := "default"
		if a[1] != nil {
			value = string(textValue(a[1]))
		}
		local, _ := parseBool(string(textValue(a[2])))
		if err := c.assign(fmt.Sprint(a[0]), value, local); err != nil {
			return err
		}
		return a[1]
	})
	fn("pg_get_expr", func(a []any) any { return a[0] })
	fn("quote_ident", func(a []any) any {
		if a[0] == nil {
			return nil
		}
		return ident(fmt.Sprint(a[0]))
	})
	fn("array_to_string", func(a []any) any {
		if a[0] == nil {
			return nil
		}
		return strings.Join(elements(fmt.Sprint(a[0])), fmt.Sprint(a[1]))
	})
	for _, name := range []string{"has_table_privilege", "has_any_column_privilege"} {
		fn(name, func(a []any) any { // [user,] table, rights
			if len(a) < 2 {
				return nil
			}
			table, right := a[len(a)-2], strings.ToLower(fmt.Sprint(a[len(a)-1]))
			if n, is := table.(int64); is {
				table = k.names[n]
			}
			schema, _, _ := strings.Cut(strings.ReplaceAll(fmt.Sprint(table), `"`, ""), ".")
			reads := strings.HasPrefix(right, "select")
			return map[bool]int64{true: 1}[reads || !c.Past && c.User.May(schema, ";") == nil]
		})
	}
	fn("current_setting", func(a []any) any {
		if v, ok := c.setting(fmt.Sprint(a[0])); ok {
			return v
		}
		if len(a) > 1 { // missing_ok
			return nil
		}
		return fmt.Errorf("there is no setting %v", a)
	})
	one("ledger", "pg_get_userbyid")
	one(int64(1), "pg_table_is_visible", "pg_type_is_visible", "pg_collation_is_visible", "pg_opclass_is_visible", "pg_function_is_visible", "has_schema_privilege", "has_database_privilege", "has_column_privilege", "pg_has_role")
	one(int64(0), "pg_relation_is_publishable", "pg_is_in_recovery", "pg_is_other_temp_schema", "pg_my_temp_schema")
	one("UTF8", "pg_encoding_to_char")
	one(nil, "col_description", "obj_description", "shobj_description", "pg_get_serial_sequence", "pg_get_function_result", "pg_get_function_sqlbody", "pg_get_statisticsobjdef_columns", "pg_partition_ancestors", "pg_tablespace_location",
		"pg_table_size", "pg_relation_size", "pg_total_relation_size", "pg_database_size", "pg_tablespace_size", "pg_size_pretty", "pg_get_triggerdef", "pg_get_partkeydef", "pg_get_ruledef", "pg_stat_get_numscans", "aclexplode")
	one("PostgreSQL "+version+" (aergo-git)", "version")
	one(c.Database, "current_database")
	fn("current_schema", func([]any) any { // unqualified names are searched in all schemas; current only if there is one
		if len(k.schemas) == 1 {
			return k.schemas[0]
		}
		return nil
	})
	fn("current_schemas", func([]any) any { return array(append([]string{"pg_catalog"}, k.schemas...)) })
	one(int64(c.Process), "pg_backend_pid")
}

var (
	verbs = lazyregexp.New(`%[sIL%]`) // of format()
	plain = lazyregexp.New(`^[a-z_][a-z0-9_$]*$`)
)

// ident writes a name as a statement needs it.
func ident(name string) string {
	if plain().MatchString(name) && !aergosql.ReservedWord(name) {
		return name
	}
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
}
