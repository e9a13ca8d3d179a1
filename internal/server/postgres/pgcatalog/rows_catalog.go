package pgcatalog

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgschema"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// join writes a value for each entry of a list.
func join[T, U any](list []T, separator string, value func(T) U) string {
	return strings.Join(slicesx.Map(list, func(x T) string { return fmt.Sprint(value(x)) }), separator)
}

func cells(list []string) []any { return slicesx.Map(list, func(s string) any { return s }) }

func textArray(list []string) string {
	array, _ := pgvalue.ArrayOf(pgvalue.Text, cells(list)) // a list of names is below every limit
	return array
}

// numbers returns the array of the numbers of some columns, or NULL for none.
func (r *relation) numbers(columns []string) any {
	return when(len(columns) > 0, "{"+join(columns, ",", r.number)+"}")
}

// The schema public has the owner, rights and comment that it has in a new database, so that a dump does not change them.
const (
	publicRights  = "{pg_database_owner=UC/pg_database_owner,=U/pg_database_owner}"
	publicComment = "standard public schema"
)

func (s *namespace) isPublic() bool { return s.Name == "public" }

func (s *namespace) owner() int64 { return choose[int64](s.isPublic(), databaseOwnerOID, ownerOID) }

func (m *model) pgNamespace(add emit) {
	for _, s := range m.spaces {
		add(row{"oid": s.oid, "nspname": s.Name, "nspowner": s.owner(), "nspacl": when(s.isPublic(), publicRights)})
	}
}

func (m *model) pgClass(add emit) {
	checks := map[*relation]int{}
	for _, c := range m.constraints {
		checks[c.of] += choose(c.Kind == 'c', 1, 0)
	}
	for _, r := range m.relations {
		add(row{"oid": r.oid, "relname": r.name, "relnamespace": r.space.oid, "reltype": r.rowType, "relowner": ownerOID, "relkind": r.kind,
			"relam": builtIn("pg_am", "amname", r.method())["oid"], "relfilenode": when(r.kind != "v", r.oid), "reltuples": -1, "relpersistence": "p",
			"relhasindex": r.indexes != nil, "relnatts": len(m.attributes(r)), "relchecks": checks[r], "relhasrules": r.kind == "v", "relhastriggers": r.referenced,
			"relispopulated": true, "relreplident": choose(r.kind == "r", "d", "n")})
	}
}

// attributes returns the columns of any relation.
func (m *model) attributes(r *relation) []pgsql.Column {
	if r.index == nil {
		return r.columns
	}
	return slicesx.Map(r.index.Keys, func(k pgschema.IndexKey) pgsql.Column {
		var key pgsql.Column
		if c := r.of.table.Column(k.Column); c != nil {
			key = pgsql.Column{Name: c.Name, Type: c.Type, Collation: c.Collation}
		} else {
			key = m.keyExpression(r.of, k.Expression)
		}
		key.Collation = cmp.Or(k.Collation, key.Collation)
		return key
	})
}

// collationOID returns the OID of a column's collation, or 0 if its type has none.
func collationOID(c pgsql.Column) any {
	if c.Collation == "" {
		return typeRow(c.Type.Type)["typcollation"]
	}
	return builtIn("pg_collation", "collname", c.Collation)["oid"]
}

// typeRow returns the row in pg_type of a built-in type, or of one that is stored in the same way.
func typeRow(t *pgvalue.Type) row {
	if t.Schema != "" {
		t = choose(t.Elem != nil, pgvalue.Int4.Array, pgvalue.Int4)
	}
	return builtIn("pg_type", "oid", int64(t.OID))
}

// hasDefault leaves out the expressions that are not portable, so that a dump has the table and the values of such a column.
func (m *model) hasDefault(r *relation, c pgsql.Column) bool {
	return r.defaults[c.Name] != 0 && m.portable(r, r.table.Defaults[c.Name], &c)
}

func (m *model) pgAttribute(add emit) {
	ofType := map[*pgvalue.Type]row{}
	for _, r := range m.relations {
		for i, c := range m.attributes(r) {
			t, filled := c.Type.Type, m.hasDefault(r, c)
			if ofType[t] == nil {
				stored := typeRow(t)
				ofType[t] = row{"atttypid": t.OID, "attlen": stored["typlen"], "attbyval": stored["typbyval"], "attalign": stored["typalign"], "attstorage": stored["typstorage"],
					"attndims": t.Elem != nil, "attstattarget": -1, "attcacheoff": -1, "attislocal": true}
			}
			add(ofType[t], row{"attrelid": r.oid, "attname": c.Name, "attnum": i + 1, "atttypmod": int(c.Type.Modifier()), "attnotnull": c.NotNull && r.kind != "v",
				"attcollation": collationOID(c), "atthasdef": filled, "attgenerated": when(c.Generated && filled, "s"), "attidentity": when(r.identity(c.Name) != nil, choose(c.Always, "a", "d"))})
		}
	}
}

func (m *model) pgAttrdef(add emit) {
	for _, r := range m.relations {
		for i, c := range r.columns {
			if oid := r.defaults[c.Name]; m.hasDefault(r, c) {
				add(row{"oid": oid, "adrelid": r.oid, "adnum": i + 1, "adbin": tree(oid, false)})
			}
		}
	}
}

func (m *model) pgType(add emit) {
	enum := row{"typtype": "e", "typcategory": "E"}
	for column, function := range map[string]string{"typinput": "enum_in", "typoutput": "enum_out", "typreceive": "enum_recv", "typsend": "enum_send"} {
		enum[column] = builtIn("pg_proc", "proname", function)["oid"]
	}
	for _, e := range m.enums() {
		space := m.space(e.Schema).oid
		add(typeRow(e), enum, row{"oid": e.OID, "typname": e.Name, "typnamespace": space, "typarray": e.Array.OID})
		add(typeRow(e.Array), row{"oid": e.Array.OID, "typname": e.Array.Name, "typnamespace": space, "typelem": e.OID})
	}
	for _, r := range m.relations {
		if r.rowType != 0 {
			add(typeRow(pgvalue.Record), row{"oid": r.rowType, "typname": r.name, "typnamespace": r.space.oid, "typtype": "c", "typcategory": "C", "typrelid": r.oid, "typarray": 0})
		}
	}
}

func (m *model) pgEnum(add emit) {
	for _, s := range m.spaces {
		for _, e := range s.Enums {
			for i, label := range e.Labels { // some clients sort labels by their OIDs
				add(row{"oid": int64(e.OID) + int64(i+1), "enumtypid": e.OID, "enumsortorder": float64(s.Positions[e.Name][i]), "enumlabel": label})
			}
		}
	}
}

// operatorClasses returns the rows in pg_opclass for the columns of an index.
func (r *relation) operatorClasses(columns []pgsql.Column) (classes []row) {
	method := builtIn("pg_am", "amname", r.method())["oid"]
	for i, c := range columns {
		name := strings.Replace(c.Type.Name, "varchar", "text", 1)
		if c.Type.Elem != nil || c.Type.Schema != "" {
			name = choose(c.Type.Elem != nil, "array", "enum")
		}
		name = cmp.Or(r.index.Keys[i].Class, name+choose(r.method() == "brin", "_minmax_ops", "_ops"))
		classes = append(classes, slicesx.Find(system()["pg_opclass"].rows, func(class row) bool { return class["opcname"] == name && class["opcmethod"] == method }))
	}
	return classes
}

func (m *model) pgIndex(add emit) {
	const descendingNullsFirst = 3
	for _, r := range m.ofKind("i") {
		x, columns := r.index, m.attributes(r)
		add(row{"indexrelid": r.oid, "indrelid": r.of.oid, "indnatts": len(x.Keys), "indnkeyatts": len(x.Keys), "indisunique": x.Unique, "indisprimary": x.Primary,
			"indimmediate": true, "indisvalid": true, "indisready": true, "indislive": true,
			"indkey":       join(r.keyColumns(), " ", r.of.number),
			"indcollation": join(columns, " ", collationOID),
			"indclass":     join(r.operatorClasses(columns), " ", func(class row) any { return cmp.Or(class["oid"], 0) }),
			"indoption":    join(x.Keys, " ", func(k pgschema.IndexKey) int { return choose(k.Descending, descendingNullsFirst, 0) }),
			"indexprs":     when(slices.Contains(r.keyColumns(), ""), tree(r.oid, true)),
			"indpred":      when(x.Where != "", tree(r.oid, false))})
	}
}

const noAction = "NO ACTION"

var actionCodes = map[string]string{"": "a", noAction: "a", "RESTRICT": "r", "CASCADE": "c", "SET NULL": "n", "SET DEFAULT": "d"}

// pgConstraint shows a check that is not portable as not validated. A dump then adds it after the rows, so that its failure loses none of them.
func (m *model) pgConstraint(add emit) {
	for _, c := range m.constraints {
		foreign := row{"confupdtype": " ", "confdeltype": " ", "confmatchtype": " "}
		if c.parent != nil {
			foreign = row{"confrelid": c.parent.oid, "confkey": c.parent.numbers(c.ParentColumns), "confupdtype": actionCodes[c.OnUpdate], "confdeltype": actionCodes[c.OnDelete], "confmatchtype": "s"}
		}
		add(foreign, row{"oid": c.oid, "conname": c.Name, "connamespace": c.of.space.oid, "contype": string(c.Kind), "condeferrable": c.Deferrable, "condeferred": c.Deferred,
			"convalidated": !c.NotValid && (c.Kind != 'c' || m.portable(c.of, c.Check, &pgsql.Column{Type: pgvalue.Bool.Plain()})),
			"conrelid":     c.of.oid, "conindid": c.index.id(), "conislocal": true, "connoinherit": c.Kind != 'c', "conkey": c.of.numbers(c.Columns),
			"conbin": when(c.Kind == 'c', tree(c.oid, false))})
	}
}

// procedureBody stands for the body of an action, so that a restored dump does not pretend to run it.
const procedureBody = "BEGIN RAISE feature_not_supported USING MESSAGE = 'only the ledger can run this action'; END"

func (m *model) pgProc(add emit) {
	for _, p := range m.procedures {
		add(row{"oid": p.oid, "proname": p.name, "pronamespace": p.space.oid, "proowner": ownerOID, "prolang": builtIn("pg_language", "lanname", "plpgsql")["oid"],
			"procost": 100, "prokind": "p", "provolatile": "v", "proparallel": "u", "pronargs": len(p.params), "prorettype": pgvalue.Void.OID, "prosrc": procedureBody,
			"proargtypes": join(p.params, " ", func(c pgsql.Column) uint32 { return c.Type.OID }),
			"proargnames": when(p.params != nil, textArray(slicesx.Map(p.params, func(c pgsql.Column) string { return c.Name })))})
	}
}

func (m *model) pgAvailableExtensions(add emit) {
	for _, r := range system()["pg_extension"].rows {
		add(row{"name": r["extname"], "default_version": r["extversion"], "installed_version": r["extversion"]})
	}
}

func (m *model) pgSequence(add emit) {
	for _, r := range m.ofKind("S") {
		q := r.sequence
		add(row{"seqrelid": r.oid, "seqtypid": q.Type.OID, "seqstart": q.Start, "seqincrement": q.Increment, "seqmax": q.Max, "seqmin": q.Min, "seqcache": 1, "seqcycle": q.Cycle})
	}
}

// rule returns the OID of the rule that defines a view.
func (r *relation) rule() int64 { return oidOf("rule", r.space.Name, r.name) }

func (m *model) pgRewrite(add emit) {
	for _, r := range m.ofKind("v") {
		if !r.isSystem() {
			add(row{"oid": r.rule(), "rulename": "_RETURN", "ev_class": r.oid, "ev_type": "1", "ev_enabled": "O", "is_instead": true, "ev_qual": "<>"})
		}
	}
}

// comment returns that of a column by its number, or for 0 that of the relation.
func (r *relation) comment(number int64) any {
	if r.index != nil && number == 0 {
		return orNull(r.index.Comment)
	} else if r.table == nil || number < 0 || number > int64(len(r.columns)) {
		return nil
	} else if number == 0 {
		return orNull(r.table.Comments[""])
	}
	return orNull(r.table.Comments[r.columns[number-1].Name])
}

func (m *model) pgDescription(add emit) {
	if s := m.space("public"); s != nil {
		add(row{"objoid": s.oid, "classoid": system()["pg_namespace"].oid, "description": publicComment})
	}
	for _, c := range m.constraints {
		if c.Comment != "" {
			add(row{"objoid": c.oid, "classoid": system()["pg_constraint"].oid, "description": c.Comment})
		}
	}
	for _, r := range m.relations {
		for number := range int64(len(r.columns) + 1) {
			if text := r.comment(number); text != nil {
				add(row{"objoid": r.oid, "classoid": system()["pg_class"].oid, "objsubid": number, "description": text})
			}
		}
	}
}

func (m *model) pgTables(add emit) {
	for _, r := range m.ofKind("r") {
		add(row{"schemaname": r.space.Name, "tablename": r.name, "tableowner": owner, "hasindexes": r.indexes != nil, "hastriggers": r.referenced})
	}
}

// statistics lists the relations of a kind, and leaves their counters NULL.
func statistics(kind string, withSystem bool) func(*model, emit) {
	return func(m *model, add emit) {
		for _, r := range m.ofKind(kind) {
			if table := cmp.Or(r.of, r); withSystem || !r.isSystem() {
				add(row{"relid": table.oid, "schemaname": r.space.Name, "relname": table.name, "indexrelid": r.oid, "indexrelname": r.name})
			}
		}
	}
}

func (m *model) pgViews(add emit) {
	for _, r := range m.ofKind("v") {
		add(row{"schemaname": r.space.Name, "viewname": r.name, "viewowner": owner, "definition": m.viewDefinition(r)})
	}
}

func (m *model) pgIndexes(add emit) {
	for _, r := range m.ofKind("i") {
		add(row{"schemaname": r.space.Name, "tablename": r.of.name, "indexname": r.name, "indexdef": m.indexDefinition(r, 0, false)})
	}
}
