package pgcatalog

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
)

// names returns the three columns with which information_schema names an object.
func (m *model) names(prefix, schema, name string) row {
	return row{prefix + "_catalog": m.database, prefix + "_schema": schema, prefix + "_name": name}
}

func (m *model) tableNames(r *relation) row { return m.names("table", r.space.Name, r.name) }

func (m *model) constraintNames(c *constraint) row {
	return m.names("constraint", c.of.space.Name, c.Name)
}

func (m *model) specificNames(p *procedure) row {
	return m.names("specific", p.space.Name, fmt.Sprint(p.name, "_", p.oid))
}

func (m *model) characterSets(add emit) {
	add(row{"character_set_name": "UTF8", "character_repertoire": "UCS", "form_of_use": "UTF8", "default_collate_catalog": m.database})
}

func (m *model) collations(add emit) {
	for _, c := range system()["pg_collation"].rows {
		add(m.names("collation", catalogSchema, c["collname"].(string)), row{"pad_attribute": "NO PAD"})
	}
}

func (m *model) schemata(add emit) {
	for _, s := range m.spaces {
		add(row{"catalog_name": m.database, "schema_name": s.Name, "schema_owner": m.roles()[s.owner()]})
	}
}

func (m *model) tables(add emit) {
	for _, r := range m.ofKind("r", "v") {
		add(m.tableNames(r), row{"table_type": choose(r.kind == "v", "VIEW", "BASE TABLE"), "is_insertable_into": r.kind == "r", "is_typed": false})
	}
}

func (m *model) views(add emit) {
	for _, r := range m.ofKind("v") {
		add(m.tableNames(r), row{"view_definition": m.viewDefinition(r), "check_option": "NONE", "is_updatable": false, "is_insertable_into": false,
			"is_trigger_updatable": false, "is_trigger_deletable": false, "is_trigger_insertable_into": false})
	}
}

func (m *model) viewTableUsage(add emit) {
	for _, view := range m.ofKind("v") {
		for _, used := range m.named(view.space, view.table.Query) {
			if r, is := m.objects[used.oid].(*relation); is {
				add(m.names("view", view.space.Name, view.name), m.tableNames(r))
			}
		}
	}
}

func (m *model) dataType(t *pgvalue.Type) row {
	r := m.names("udt", cmp.Or(t.Schema, catalogSchema), t.Name)
	r["data_type"] = choose(t.Elem != nil, "ARRAY", choose(t.Schema != "", "USER-DEFINED", t.SQL))
	return r
}

// sizes returns the columns that describe the length or the precision of a type.
func sizes(t pgvalue.Sized) row {
	switch t.Type {
	case pgvalue.Text, pgvalue.Varchar, pgvalue.Bpchar:
		return row{"character_maximum_length": when(t.Limited, t.Size), "character_octet_length": choose(t.Limited, 4*t.Size, 1<<30)}
	case pgvalue.Int2, pgvalue.Int4, pgvalue.Int8:
		return row{"numeric_precision": 8 * int(t.Type.Size), "numeric_precision_radix": 2, "numeric_scale": 0}
	case pgvalue.Float4, pgvalue.Float8:
		return row{"numeric_precision": choose(t.Type == pgvalue.Float4, 24, 53), "numeric_precision_radix": 2}
	case pgvalue.Numeric:
		return row{"numeric_precision": when(t.Limited, t.Size), "numeric_precision_radix": 10, "numeric_scale": when(t.Limited, t.Scale)}
	case pgvalue.Date:
		return row{"datetime_precision": 0}
	case pgvalue.Time, pgvalue.Timestamp, pgvalue.TimestampTZ, pgvalue.Interval:
		return row{"datetime_precision": choose(t.Limited, t.Size, 6)}
	}
	return nil
}

func (m *model) columns(add emit) {
	for _, r := range m.ofKind("r", "v") {
		table := m.tableNames(r)
		for i, c := range r.columns {
			var identity row
			if q := r.identity(c.Name); q != nil {
				identity = row{"is_identity": true, "identity_generation": choose(c.Always, "ALWAYS", "BY DEFAULT"), "identity_start": q.Start,
					"identity_increment": q.Increment, "identity_maximum": q.Max, "identity_minimum": q.Min, "identity_cycle": q.Cycle}
			}
			var collation row
			if c.Collation != "" {
				collation = m.names("collation", catalogSchema, c.Collation)
			}
			add(table, collation, m.dataType(c.Type.Type), sizes(c.Type), row{"column_name": c.Name, "ordinal_position": i + 1, "dtd_identifier": i + 1,
				choose(c.Generated, "generation_expression", "column_default"): m.expressionOf(r.defaults[c.Name], false, false),
				"is_nullable": !c.NotNull || r.kind == "v", "is_self_referencing": false, "is_identity": false, "identity_cycle": false,
				"is_generated": choose(c.Generated, "ALWAYS", "NEVER"), "is_updatable": r.kind == "r"}, identity)
		}
	}
}

func (m *model) elementTypes(add emit) {
	for _, r := range m.ofKind("r", "v") {
		for i, c := range r.columns {
			if c.Type.Elem != nil {
				add(m.names("object", r.space.Name, r.name), m.dataType(c.Type.Elem),
					row{"object_type": "TABLE", "collection_type_identifier": i + 1, "dtd_identifier": fmt.Sprint("a", i+1)})
			}
		}
	}
}

func (m *model) sequences(add emit) {
	for _, r := range m.ofKind("S") {
		if q := r.sequence; !q.Identity {
			add(m.names("sequence", r.space.Name, r.name), m.dataType(q.Type), sizes(q.Type.Plain()),
				row{"start_value": q.Start, "minimum_value": q.Min, "maximum_value": q.Max, "increment": q.Increment, "cycle_option": q.Cycle})
		}
	}
}

// notNulls returns each NOT NULL as the check that the standard takes it for.
func (m *model) notNulls() (list []*constraint) {
	for _, r := range m.ofKind("r") {
		for i, column := range r.columns {
			if column.NotNull && !r.isSystem() {
				c := &constraint{of: r}
				c.Kind, c.Name, c.Check = 'c', fmt.Sprintf("%d_%d_%d_not_null", r.space.oid, r.oid, i+1), column.Name+" IS NOT NULL"
				list = append(list, c)
			}
		}
	}
	return list
}

func (m *model) tableConstraints(add emit) {
	for _, c := range slices.Concat(m.constraints, m.notNulls()) {
		add(m.constraintNames(c), m.tableNames(c.of), row{"constraint_type": constraintWords[c.Kind], "is_deferrable": c.Deferrable, "initially_deferred": c.Deferred,
			"enforced": true, "nulls_distinct": when(c.Kind == 'u', true)})
	}
}

func (m *model) checkConstraints(add emit) {
	for _, c := range m.constraints {
		if c.Kind == 'c' {
			add(m.constraintNames(c), row{"check_clause": strings.TrimPrefix(m.constraintDefinition(c, false), "CHECK ")})
		}
	}
	for _, c := range m.notNulls() {
		add(m.constraintNames(c), row{"check_clause": c.Check})
	}
}

func (m *model) keyColumnUsage(add emit) {
	for _, c := range m.constraints {
		for i, column := range choose(c.Kind == 'c', nil, c.Columns) {
			r := row{"column_name": column, "ordinal_position": i + 1}
			if c.index != nil && i < len(c.ParentColumns) {
				r["position_in_unique_constraint"] = 1 + slices.Index(c.index.keyColumns(), c.ParentColumns[i])
			}
			add(m.constraintNames(c), m.tableNames(c.of), r)
		}
	}
}

func (m *model) constraintColumnUsage(add emit) {
	for _, c := range m.constraints {
		for _, column := range choose(c.parent != nil, c.ParentColumns, c.Columns) {
			add(m.constraintNames(c), m.tableNames(cmp.Or(c.parent, c.of)), row{"column_name": column})
		}
	}
}

func (m *model) constraintTableUsage(add emit) {
	for _, c := range m.constraints {
		if c.Kind != 'c' {
			add(m.constraintNames(c), m.tableNames(cmp.Or(c.parent, c.of)))
		}
	}
}

func (m *model) referentialConstraints(add emit) {
	keys := map[*relation]row{} // by index
	for _, c := range m.constraints {
		if c.parent == nil && c.index != nil {
			keys[c.index] = m.names("unique_constraint", c.of.space.Name, c.Name)
		}
	}
	for _, c := range m.constraints {
		if c.parent != nil {
			add(m.constraintNames(c), keys[c.index], row{"match_option": "NONE", "update_rule": cmp.Or(c.OnUpdate, noAction), "delete_rule": cmp.Or(c.OnDelete, noAction)})
		}
	}
}

func (m *model) routines(add emit) {
	for _, p := range m.procedures {
		add(m.specificNames(p), m.names("routine", p.space.Name, p.name), row{"routine_type": "PROCEDURE", "routine_body": "EXTERNAL", "routine_definition": procedureBody,
			"external_language": "PLPGSQL", "parameter_style": "GENERAL", "is_deterministic": false, "sql_data_access": "MODIFIES", "schema_level_routine": true,
			"max_dynamic_result_sets": 0, "security_type": "INVOKER", "as_locator": false, "is_udt_dependent": false})
	}
}

func (m *model) parameters(add emit) {
	for _, p := range m.procedures {
		for i, c := range p.params {
			add(m.specificNames(p), m.dataType(c.Type.Type),
				row{"ordinal_position": i + 1, "parameter_mode": "IN", "is_result": false, "as_locator": false, "parameter_name": c.Name, "dtd_identifier": i + 1})
		}
	}
}

func ownerMay(privilege string) row {
	return row{"grantor": owner, "grantee": owner, "privilege_type": privilege, "is_grantable": true, "with_hierarchy": privilege == "SELECT"}
}

func (m *model) tablePrivileges(add emit) {
	for _, r := range m.ofKind("r", "v") {
		for _, code := range ownerRights["r"] {
			add(m.tableNames(r), ownerMay(privileges[code]))
		}
	}
}

func (m *model) columnPrivileges(add emit) {
	for _, r := range m.ofKind("r", "v") {
		for _, c := range r.columns {
			for _, code := range "arwx" {
				add(m.tableNames(r), ownerMay(privileges[code]), row{"column_name": c.Name})
			}
		}
	}
}

func (m *model) routinePrivileges(add emit) {
	for _, p := range m.procedures {
		add(m.specificNames(p), m.names("routine", p.space.Name, p.name), ownerMay("EXECUTE"))
	}
}
