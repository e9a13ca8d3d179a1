package importer

import (
	"errors"
	"slices"
	"strings"
	"unicode"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// This file reads the definitions in a dump of PostgreSQL from their syntax trees.

// declarePostgreSQL parses the statements from which a draft is made. Of the others, it needs only the kind and the name.
func (s *dumpSource) declarePostgreSQL(whole tokens) {
	ts := whole
	switch {
	case ts[0].quote != 0 || strings.ContainsFunc(ts[0].text, isDamage): // it may have been a COPY
		s.fail(notPlain, "no statement begins with %q", short(ts[0].text))
	case ts.take("SET client_encoding ="):
		if !containsFold([]string{"UTF8", "SQL_ASCII"}, ts.name()) {
			s.fail("Make the dump with pg_dump -E UTF8.", "the dump is not in UTF-8")
		}
	case ts.take("SELECT pg_catalog . lo_create"):
		s.omit("large objects", "all")
	case ts.take("ALTER DOMAIN"):
		if name := ts.name(); ts.take("ADD CONSTRAINT") {
			s.omit(checkRule, name)
		}
	case ts.take("ALTER TABLE"):
		ts.take("IF EXISTS")
		ts.take("ONLY")
		s.declareObject("ALTER TABLE", ts.name(), whole)
	case ts.take("CREATE"):
		for _, words := range []string{"OR REPLACE", "UNIQUE", "UNLOGGED", "MATERIALIZED", "CONSTRAINT", "FOREIGN"} {
			ts.take(words)
		}
		kind := ts.name()
		ts.take("IF NOT EXISTS")
		s.declareObject(kind, ts.name(), whole)
	}
}

// isDamage reports whether a character cannot be in a keyword, such as a no-break space that an editor has inserted.
func isDamage(r rune) bool { return r > unicode.MaxASCII || unicode.IsControl(r) }

// declareObject reads a statement about an object of some kind, or notes it as left out.
func (s *dumpSource) declareObject(kind, name string, ts tokens) {
	switch kind {
	case "database", "schema", "sequence":
	case "table", "domain": // the rows cannot be read without them
		n, err := parseStatement(ts)
		if err != nil {
			s.fail(notPlain, "the definition of %s %s cannot be read: %s", kind, short(name), short(err.Error()))
		} else if !s.declareParsed(n) {
			s.omit(kind, name)
		}
	case "ALTER TABLE", "type", "index", "view":
		if n, err := parseStatement(ts); err != nil || !s.declareParsed(n) {
			s.omit(kind, name)
		}
	default:
		s.omit(short(kind), name)
	}
}

func parseStatement(ts tokens) (*ast.Node, error) {
	list, err := pgsql.Parse(ts.sql())
	if err != nil {
		return nil, err
	}
	if len(list) != 1 {
		return nil, errors.New("it is not one statement")
	}
	return list[0].Node, nil
}

// declareParsed reports whether the statement was taken.
func (s *dumpSource) declareParsed(statement *ast.Node) bool {
	switch n := statement.Node.(type) {
	case *ast.Node_CreateStmt:
		s.createTable(n.CreateStmt)
	case *ast.Node_AlterTableStmt:
		s.alterTable(n.AlterTableStmt)
	case *ast.Node_CreateDomainStmt:
		s.createDomain(n.CreateDomainStmt)
	case *ast.Node_CreateEnumStmt:
		return s.createEnum(n.CreateEnumStmt)
	case *ast.Node_IndexStmt:
		return s.createIndex(n.IndexStmt)
	case *ast.Node_ViewStmt:
		return s.createView(n.ViewStmt)
	default:
		return false
	}
	return true
}

// dumpName returns the name of an object, with its schema unless that is public.
func dumpName(schema, name string) string {
	if schema == "" || schema == "public" {
		return name
	}
	return schema + "." + name
}

func relationName(n *ast.RangeVar) string { return dumpName(n.GetSchemaname(), n.GetRelname()) }

func (s *dumpSource) createTable(n *ast.CreateStmt) {
	t := s.addTable(relationName(n.Relation))
	t.relation = n.Relation
	if n.Partbound != nil {
		attach(t, s.dumped[relationName(n.InhRelations[0].GetRangeVar())])
		return
	}
	if n.InhRelations != nil {
		s.fail("Copy its rows into an ordinary table, or leave it out: pg_dump -T TABLE", "table %s inherits from another table", short(t.name))
		return
	}

	var constraints []*ast.Constraint
	for _, item := range n.TableElts {
		if column := item.GetColumnDef(); column.GetTypeName() != nil {
			constraints = append(constraints, s.readColumn(t, column)...)
		} else if k := item.GetConstraint(); k != nil {
			constraints = append(constraints, k)
		} else {
			s.fail(notPlain, "table %s takes its columns from another table or type", short(t.name))
		}
	}
	for _, k := range constraints {
		s.addConstraint(t, k)
	}
}

// attach makes a table a partition of another. A dump of single tables may lack one of them.
func attach(partition, parent *dumpTable) {
	if partition == nil || parent == nil || parent.root() == partition.root() {
		return
	}
	partition.parent = parent
	if partition.columns == nil {
		partition.columns = parent.columns
	}
}

func (s *dumpSource) alterTable(n *ast.AlterTableStmt) {
	t := s.dumped[relationName(n.Relation)]
	if t == nil { // a view or a sequence
		return
	}
	for _, item := range n.Cmds {
		action := item.GetAlterTableCmd()
		k := action.GetDef().GetConstraint()
		switch {
		case action.GetSubtype() == ast.AlterTableType_AT_AttachPartition:
			attach(s.dumped[relationName(action.Def.GetPartitionCmd().GetName())], t)
		case t.parent != nil:
			if k.GetContype() == ast.ConstrType_CONSTR_FOREIGN {
				s.omit("FOREIGN KEY of a partition", t.name)
			}
		case action.GetSubtype() == ast.AlterTableType_AT_AddConstraint:
			s.addConstraint(t, k)
		case action.GetSubtype() == ast.AlterTableType_AT_AddColumn:
			s.omit("ADD COLUMN", t.name)
		default:
			s.alterColumn(t, action)
		}
	}
}

// dumpCheck is a CHECK of a table, or that of a domain for one column.
type dumpCheck struct {
	name      string
	condition *ast.Node

	domain, column string // VALUE stands for the column
}

var referenceActions = map[string]string{"r": "RESTRICT", "c": "CASCADE", "n": "SET NULL"}

func (s *dumpSource) addConstraint(t *dumpTable, k *ast.Constraint) {
	if k.Deferrable {
		s.omit("DEFERRABLE", t.name)
	}

	kind, kept := "", false
	switch k.Contype {
	case ast.ConstrType_CONSTR_PRIMARY:
		kind, kept = "PRIMARY", t.addKey("PRIMARY KEY", pgsql.Names(k.Keys))
	case ast.ConstrType_CONSTR_UNIQUE:
		kind, kept = "UNIQUE", !k.NullsNotDistinct && t.addKey("UNIQUE", pgsql.Names(k.Keys))
	case ast.ConstrType_CONSTR_FOREIGN:
		actions := s.referenceAction(t, "DELETE", k.FkDelAction) + s.referenceAction(t, "UPDATE", k.FkUpdAction)
		kind, kept = "FOREIGN", t.addForeignKey(pgsql.Names(k.FkAttrs), relationName(k.Pktable), pgsql.Names(k.PkAttrs), actions)
	case ast.ConstrType_CONSTR_CHECK:
		kind, kept = checkRule, s.dialect > 1 && k.IsEnforced
		if kept {
			t.checks = append(t.checks, dumpCheck{name: k.Conname, condition: k.RawExpr})
		}
	case ast.ConstrType_CONSTR_EXCLUSION:
		kind = "EXCLUDE"
	default:
		kind = strings.TrimPrefix(k.Contype.String(), "CONSTR_")
	}
	if !kept {
		s.omit(kind, t.name)
	}
}

// referenceAction returns the clause for an action of a foreign key, or "". It notes SET DEFAULT as left out.
func (s *dumpSource) referenceAction(t *dumpTable, event, code string) string {
	if code == "d" {
		s.omit(defaultRule, t.name)
	}
	if referenceActions[code] == "" {
		return ""
	}
	return " ON " + event + " " + referenceActions[code]
}

func (s *dumpSource) createIndex(n *ast.IndexStmt) bool {
	t := s.dumped[relationName(n.Relation)]
	switch {
	case t == nil:
		return false
	case t.parent != nil: // the partitioned table has it too
		return true
	case s.addIndex(t, n.Unique, plainColumns(n)):
		if !n.Unique {
			t.plainIndexes = append(t.plainIndexes, plainIndex{indexName(t, len(s.indexes)), n})
		}
		return true
	case s.dialect == 1:
		return false
	}
	t.indexes = append(t.indexes, n)
	return true
}

// plainIndex is an index that the temporary database has under another name.
type plainIndex struct {
	name string
	*ast.IndexStmt
}

// plainColumns returns the columns of a b-tree without expressions, options and a condition. For another index it returns nil.
func plainColumns(n *ast.IndexStmt) (columns []string) {
	if n.AccessMethod != "btree" || n.WhereClause != nil || n.NullsNotDistinct {
		return nil
	}
	for _, item := range n.IndexParams {
		key := item.GetIndexElem()
		ordered := key.Ordering > ast.SortByDir_SORTBY_DEFAULT || key.NullsOrdering > ast.SortByNulls_SORTBY_NULLS_DEFAULT
		if key.Expr != nil || key.Collation != nil || key.Opclass != nil || ordered {
			return nil
		}
		columns = append(columns, key.Name)
	}
	return columns
}

// createView replaces an earlier view of the name. pg_dump first writes a placeholder for a view that needs a primary key.
func (s *dumpSource) createView(n *ast.ViewStmt) bool {
	if s.dialect == 1 || len(s.views) == maxSchemaRows {
		return false
	}
	s.views = slices.DeleteFunc(s.views, func(earlier *ast.ViewStmt) bool { return relationName(earlier.View) == relationName(n.View) })
	s.views = append(s.views, n)
	return true
}
