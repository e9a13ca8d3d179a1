package pgsqlite

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
)

// readTables reads the definitions of the catalog's own tables. A column of information_schema without a type has names.
func (k *catalog) readTables() {
	k.tables = map[string]*sqltype.Table{}
	for _, x := range k.rows(k.Conn, "SELECT t.schema, t.name, c.Name, c.type FROM pragma_table_list t, pragma_table_xinfo(t.name, t.schema) c") {
		name := x[1].(string)
		if k.tables[name] == nil {
			k.tables[name] = &sqltype.Table{Schema: x[0].(string)}
		}
		typ := cmp.Or(ledgerTypes[declared[x[3].(string)]], sqltype.Text)
		k.tables[name].Columns = append(k.tables[name].Columns, sqltype.Column{Name: x[2].(string), Type: typ})
	}
}

// Table implements [sqltype.Schema].
func (k *catalog) Table(schema, name, _ string) *sqltype.Table {
	if t := k.tables[name]; t != nil && (schema == "" || schema == t.Schema) {
		return t
	}
	return nil
}

// Routine implements [sqltype.Schema]. The catalog's functions read a number from a text as well.
func (k *catalog) Routine(_, name string) *sqltype.Routine {
	result := sqltype.Column{Type: sqltype.Text}
	switch {
	case name == "json_each": // of an array, see unfolded
		return &sqltype.Routine{Params: []sqltype.Column{result}, Results: []sqltype.Column{{Name: "key", Type: sqltype.Integer}, {Name: "value"}}}
	case name == "in_array", name == "pg_relation_is_publishable", boolFunctions().MatchString(name):
		result.Type = sqltype.Bool
	case slices.Contains([]string{"array_lower", "array_upper", "array_length", "pg_backend_pid", "pg_my_temp_schema", "pg_stat_get_numscans"}, name), strings.HasSuffix(name, "_size"):
		result.Type = sqltype.Integer
	case name == "regclass", name == "element", name == "pg_partition_ancestors":
		result.Type = sqltype.Unknown
	}
	return &sqltype.Routine{Params: []sqltype.Column{{Type: sqltype.Text}}, Results: []sqltype.Column{result}}
}
