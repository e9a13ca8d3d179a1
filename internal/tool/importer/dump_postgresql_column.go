package importer

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/sqlc-dev/oliphant"
	"github.com/sqlc-dev/oliphant/ast"
	"google.golang.org/protobuf/proto"

	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgschema"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// This file reads the columns and types in a dump of PostgreSQL.

// domain is a type with rules, which each of its columns gets.
type domain struct {
	base     *ast.TypeName // no other domain, unless this is an array of it
	collated bool
	notNull  bool
	value    *ast.Node // its default, or nil
	checks   []dumpCheck
}

// domainOf returns the domain that a type names, or one without rules for any other type.
func (s *dumpSource) domainOf(n *ast.TypeName) domain {
	schema, name := pgsql.Qualified(n.Names)
	found := s.domains[dumpName(schema, name)]
	if found == nil || schema == "" || n.ArrayBounds != nil { // pg_dump writes the schema before such a name
		return domain{base: n}
	}
	return *found
}

func (s *dumpSource) createDomain(n *ast.CreateDomainStmt) {
	name := dumpName(pgsql.Qualified(n.Domainname))
	d := s.domainOf(n.TypeName)
	d.collated = d.collated || n.CollClause != nil
	d.checks = slices.Clone(d.checks)
	for _, item := range n.Constraints {
		switch k := item.GetConstraint(); {
		case k.Contype == ast.ConstrType_CONSTR_NOTNULL:
			d.notNull = true
		case k.Contype == ast.ConstrType_CONSTR_DEFAULT:
			d.value = k.RawExpr
		case k.Contype == ast.ConstrType_CONSTR_CHECK && s.dialect == 1:
			s.omit(checkRule, name)
		case k.Contype == ast.ConstrType_CONSTR_CHECK:
			d.checks = append(d.checks, dumpCheck{name: k.Conname, condition: k.RawExpr, domain: name})
		}
	}

	if len(s.domains) >= maxSchemaRows || len(d.checks) > maxDomainChecks {
		s.fail(notPlain, "the domain %s has too many checks, or the dump has too many types", short(name))
	}
	s.domains[name] = &d
}

func (s *dumpSource) createEnum(n *ast.CreateEnumStmt) bool {
	if s.dialect == 1 {
		return false
	}
	schema, name := pgsql.Qualified(n.TypeName)
	schema = cmp.Or(schema, "public")
	oid, arrayOID := pgschema.OID("type", schema, name), pgschema.OID("type", schema, "_"+name)
	s.enums[dumpName(schema, name)] = pgvalue.NewEnum(oid, arrayOID, schema, name, pgsql.Names(n.Vals))
	return true
}

// firstWords has the first word in SQL of the types that the parser calls otherwise.
var firstWords = map[string]string{
	"int2": "smallint", "int4": "integer", "int8": "bigint", "float4": "real", "float8": "double", "bool": "boolean",
	"bpchar": "character", "timetz": "time", "timestamptz": "timestamp",
}

// typedColumn returns a column of a type that is no domain.
func (s *dumpSource) typedColumn(column string, n *ast.TypeName) dumpColumn {
	schema, name := pgsql.Qualified(n.Names)
	enum := s.enums[dumpName(schema, name)]
	builtIn := schema == "pg_catalog" || schema == "" && (enum == nil || pgvalue.HasType(name))

	var c dumpColumn
	switch {
	case n.ArrayBounds != nil:
		c = newDumpColumn(column, "array", nil, false)
	case builtIn:
		c = newDumpColumn(column, cmp.Or(firstWords[name], name), sizeOf(n), name == "timetz" || name == "timestamptz")
	default:
		c = newDumpColumn(column, "text", nil, false)
		if enum != nil {
			c.labels = enum.Labels
		}
	}
	c.typeName = n
	return c
}

// sizeOf returns the numbers in parentheses after a type, or nil unless all of them count digits or characters.
func sizeOf(n *ast.TypeName) (size []string) {
	if _, name := pgsql.Qualified(n.Names); name == "interval" { // its first number stands for fields such as DAY
		return nil
	}
	for _, modifier := range n.Typmods {
		number := modifier.GetAConst().GetIval()
		if number == nil || number.Ival < 0 {
			return nil
		}
		size = append(size, strconv.Itoa(int(number.Ival)))
	}
	return size
}

var serialTypes = map[string]string{"smallserial": "int2", "serial2": "int2", "serial": "int4", "serial4": "int4", "bigserial": "int8", "serial8": "int8"}

// withoutSerial returns the integer type that serial stands for, or else the type itself.
func withoutSerial(n *ast.TypeName) (_ *ast.TypeName, isSerial bool) {
	schema, name := pgsql.Qualified(n.Names)
	if schema != "" || serialTypes[name] == "" {
		return n, false
	}
	n = proto.CloneOf(n)
	n.Names = []*ast.Node{oliphant.MakeStrNode("pg_catalog"), oliphant.MakeStrNode(serialTypes[name])}
	return n, true
}

// readColumn adds a column, and returns its other constraints in the form of a table's.
func (s *dumpSource) readColumn(t *dumpTable, n *ast.ColumnDef) (constraints []*ast.Constraint) {
	typeName, isSerial := withoutSerial(n.TypeName)
	typ := s.domainOf(typeName)
	c := s.typedColumn(n.Colname, typ.base)
	c.notNull = typ.notNull || isSerial
	if isSerial {
		s.setIdentity(t, &c, &ast.Constraint{})
	}
	for _, check := range typ.checks {
		check.column = c.name
		t.checks = append(t.checks, check)
	}

	value, generated := typ.value, false
	for _, item := range n.Constraints {
		switch k := item.GetConstraint(); k.Contype {
		case ast.ConstrType_CONSTR_NULL:
		case ast.ConstrType_CONSTR_NOTNULL:
			c.notNull = true
		case ast.ConstrType_CONSTR_DEFAULT:
			value = k.RawExpr
		case ast.ConstrType_CONSTR_GENERATED:
			value, generated = k.RawExpr, true
		case ast.ConstrType_CONSTR_IDENTITY:
			s.setIdentity(t, &c, k)
		default:
			k = proto.CloneOf(k)
			k.Keys = []*ast.Node{oliphant.MakeStrNode(c.name)}
			k.FkAttrs = k.Keys
			constraints = append(constraints, k)
		}
	}

	if generated && s.dialect == 1 {
		s.omit(generatedRule, t.name+"."+c.name)
		return constraints
	}
	if typ.collated || n.CollClause != nil {
		s.omit("COLLATE", t.name)
	}
	if generated { // the dump has no values for it
		c.expression = value
		t.generated = append(t.generated, c)
		return constraints
	}
	s.setDefault(t, &c, value)
	s.addColumn(t, c)
	return constraints
}

// alterColumn reads the actions of ALTER TABLE that change what a draft has of a column.
func (s *dumpSource) alterColumn(t *dumpTable, action *ast.AlterTableCmd) {
	columns := t.columns
	named := func(c dumpColumn) bool { return c.name == action.GetName() }
	if slices.ContainsFunc(t.generated, named) {
		columns = t.generated
	}
	i := slices.IndexFunc(columns, named)
	if i < 0 {
		return
	}

	switch c := &columns[i]; action.GetSubtype() {
	case ast.AlterTableType_AT_SetNotNull:
		c.notNull = true
	case ast.AlterTableType_AT_ColumnDefault:
		s.setDefault(t, c, action.Def)
	case ast.AlterTableType_AT_AddIdentity:
		s.setIdentity(t, c, action.Def.GetConstraint())
	}
}

func (s *dumpSource) setIdentity(t *dumpTable, c *dumpColumn, k *ast.Constraint) {
	c.hasDefault = true
	if s.dialect > 1 && c.declared.Kind == sqlvalue.Integer {
		c.generator = identity
		return
	}
	s.omit("IDENTITY", t.name)
	if k.GeneratedWhen == "d" {
		s.omit(defaultRule, t.name)
	}
}

// setDefault gives a column a default, which may be nil. One that generates keys becomes the ledger's own generator.
func (s *dumpSource) setDefault(t *dumpTable, c *dumpColumn, value *ast.Node) {
	function := ""
	if call := value.GetFuncCall(); call != nil {
		function = pgsql.FunctionName(call)
	}
	c.hasDefault = c.hasDefault || value != nil && !value.GetAConst().GetIsnull()
	switch {
	case value == nil:
	case s.dialect == 1:
		s.omit(defaultRule, t.name)
	case function == "nextval" && c.declared.Kind == sqlvalue.Integer:
		c.generator, c.expression = identity, nil
	case function == "gen_random_uuid" && c.declared.Kind == sqlvalue.UUID:
		c.generator, c.expression = randomUUID, nil
	case value.GetAConst().GetIsnull():
		c.expression = nil
	default:
		c.expression = value
	}
}
