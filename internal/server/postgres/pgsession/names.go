package pgsession

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/personal"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgcatalog"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgschema"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// namespace has the contracts that a statement can name.
type namespace struct {
	*pgclient.Contracts
	ledger  *sqlsession.LedgerSchema
	access  *sqlcontract.Access
	schemas []*pgschema.Schema // nil until they are needed
}

// namespace returns the contracts for the running statement. It reads them once, and again after DDL.
func (s *session) namespace() (*namespace, error) {
	if s.names == nil {
		has, err := s.client.Contracts()
		if err != nil {
			return nil, err
		}
		access, err := s.client.Gate.View.Ledger().Access()
		if err != nil {
			return nil, err
		}
		s.names = &namespace{Contracts: has, access: access, ledger: sqlsession.NewLedgerSchema(s.client.Gate.View.Ledger(), s.client.Revision(), has.List)}
	}
	return s.names, nil
}

// contract returns a deployed contract, or nil.
func (n *namespace) contract(name string) *sqlcontract.Contract {
	return slicesx.Find(n.List, func(c *sqlcontract.Contract) bool { return c.Name == name })
}

func (s *session) Schemas() ([]*pgschema.Schema, error) {
	n, err := s.namespace()
	if err != nil {
		return nil, err
	} else if n.schemas != nil {
		return n.schemas, nil
	}
	list := make([]*pgschema.Schema, len(n.List))
	for i, c := range n.List {
		if list[i], err = pgschema.Of(c); err != nil {
			return nil, err
		}
	}
	n.schemas = list
	return list, nil
}

func isCatalog(schema string) bool { return schema == "pg_catalog" || schema == "information_schema" }

// Path leaves out the schemas that do not exist. The user's own one and public count as existing, because their first table creates them.
func (s *session) Path() (path []string) {
	n, err := s.namespace()
	if err != nil { // Schemas reports it
		return nil
	}
	for _, name := range slices.Concat(s.derived.path, s.beyondPath(n.List)) {
		if (n.contract(name) != nil || name == "public" || name == s.client.User.Schema || isCatalog(name)) && name != "" && !slices.Contains(path, name) {
			path = append(path, name)
		}
	}
	return path
}

func (s *session) ChosenPath() []string { return s.derived.path }

// beyondPath returns where a name is looked for that the search path lacks: in all contracts but the personal ones, unless somebody has chosen the path.
func (s *session) beyondPath(contracts []*sqlcontract.Contract) []string {
	if s.derived.onlyPath {
		return nil
	}
	names := slicesx.Map(contracts, func(c *sqlcontract.Contract) string { return c.Name })
	return slices.DeleteFunc(names, personal.Is)
}

func (s *session) Relation(schema, name, revision string) (r *pgsql.Relation, err error) {
	if isCatalog(schema) || schema == "" && strings.HasPrefix(name, "pg_") {
		if r, err = s.catalog.Relation(schema, name); r != nil || err != nil || schema != "" {
			return r, err
		}
	}
	n, err := s.namespace()
	if err != nil {
		return nil, err
	}
	if s.running.readsPast = s.running.readsPast || revision != ""; schema == "" {
		r, err = s.search(n, name, revision)
	} else {
		r, err = n.relation(schema, name, revision)
	}
	if err = cmp.Or(err, n.ledger.Err()); r != nil || err != nil || revision != "" {
		return r, err
	}
	return s.catalog.Relation(schema, name) // a sequence
}

// search finds a table without a schema.
func (s *session) search(n *namespace, name, revision string) (found *pgsql.Relation, err error) {
	for _, schema := range s.derived.path {
		if isCatalog(schema) {
			found, err = s.catalog.Relation(schema, name)
		} else if schema != "" {
			found, err = n.relation(schema, name, revision)
		}
		if found != nil || err != nil {
			return found, err
		}
	}
	for _, schema := range s.beyondPath(n.ledger.At(revision)) {
		r, err := n.relation(schema, name, revision)
		if err != nil {
			return nil, err
		} else if r != nil && found != nil {
			return nil, pgclient.NewError("42P09", fmt.Sprintf("the contracts %s and %s both have a table %s", found.Schema, r.Schema, name), "Write the contract before the table, or SET search_path.")
		}
		found = cmp.Or(found, r)
	}
	if found == nil && !s.derived.onlyPath {
		if t := n.ledger.Table("", name, revision); t != nil && sqlcontract.IsSystem(t.Schema) {
			return n.relation(t.Schema, name, revision)
		}
	}
	return found, nil
}

// relation returns a table of a contract or of the directory, or nil.
func (n *namespace) relation(schema, name, revision string) (*pgsql.Relation, error) {
	if schema == sqlcontract.QuerySchema {
		if t := n.ledger.Table(schema, name, revision); t != nil {
			return &pgsql.Relation{Schema: schema, Name: name, Columns: slicesx.Map(t.Columns, pgsql.ColumnOf)}, nil
		}
	}
	c := n.ledger.Contract(schema, revision)
	if c == nil {
		return nil, nil
	}
	described, err := pgschema.Of(c)
	if err != nil {
		return nil, err
	}
	t := described.Table(name)
	if then := n.ledger.NameAt(schema, name, revision); then != name {
		t = slicesx.Find(described.Tables, func(t *pgschema.Table) bool { return strings.EqualFold(cmp.Or(t.Stored, t.Name), then) })
	}
	if t == nil {
		return nil, nil
	}
	n.ledger.Use(c)
	r := &t.Relation
	if n.access.Restricts(schema) {
		r = t.Nullable()
	}
	if r.Name != name { // the ledger finds it by its present name too
		r = new(*r)
		r.Name, r.Stored = name, ""
	}
	return r, nil
}

// table returns the relation that a statement names.
func (s *session) table(n *ast.RangeVar) (*pgsql.Relation, error) {
	if n.Catalogname != "" && n.Catalogname != s.client.Database {
		return nil, pgvalue.Unsupported("a reference to another database")
	}
	r, err := s.Relation(n.Schemaname, n.Relname, "")
	if r == nil && err == nil {
		err = pgvalue.Errorf("42P01", "relation %q does not exist", strings.TrimPrefix(n.Schemaname+"."+n.Relname, "."))
	}
	return r, err
}

// findEnum returns the first enum type that matches, or nil.
func (s *session) findEnum(matches func(*pgvalue.Type) bool) *pgvalue.Type {
	schemas, _ := s.Schemas() // the statement has read them already
	for _, schema := range schemas {
		if t := slicesx.Find(schema.Enums, matches); t != nil {
			return t
		}
	}
	return nil
}

func (s *session) Enum(schema, name string) *pgvalue.Type {
	if schema != "" {
		return s.findEnum(func(t *pgvalue.Type) bool { return t.Schema == schema && t.Name == name })
	}
	for _, schema := range s.Path() {
		if t := s.Enum(schema, name); t != nil {
			return t
		}
	}
	return nil
}

// typeWithOID returns a type, or nil.
func (s *session) typeWithOID(oid uint32) *pgvalue.Type {
	if t := pgvalue.WithOID(oid); t != nil {
		return t
	}
	t := s.findEnum(func(t *pgvalue.Type) bool { return t.OID == oid || t.Array.OID == oid })
	if t != nil && t.OID != oid {
		return t.Array
	}
	return t
}

func (s *session) Functions(name string) []*pgvalue.Func {
	if own := s.functions[name]; own != nil {
		return own
	}
	return slices.Concat(s.sequences.Functions(name), s.catalog.Functions(name))
}

func (s *session) Routine(schema, name string) *sqltype.Routine {
	n, err := s.namespace()
	if err != nil {
		return nil
	}
	return n.ledger.Routine(schema, name)
}

// contractOfAction finds an action without its contract, as a table is found.
func (s *session) contractOfAction(n *namespace, action string) (string, error) {
	for _, name := range s.derived.path {
		if c := n.contract(name); c != nil && c.Action(action) != nil {
			return name, nil
		}
	}
	if s.derived.onlyPath {
		return "", pgvalue.Errorf("42883", "procedure %s does not exist", action)
	}
	return pgclient.ContractOfAction(n.List, action)
}

func (s *session) Lookup(alias *pgvalue.Type, name string) (int64, error) {
	return s.catalog.Lookup(alias, name)
}

func (s *session) NameOf(alias *pgvalue.Type, oid int64) (string, error) {
	return s.catalog.NameOf(alias, oid)
}

func (s *session) Zone() string { return s.derived.zone }

func (s *session) Style() pgsql.Style { return s.derived.style }

// numbersOf returns the attrelid and attnum that the catalog has for a column, or zeros if it lacks the column.
func (s *session) numbersOf(o pgsql.Origin) (table uint32, column uint16) {
	if o == (pgsql.Origin{}) {
		return 0, 0
	}
	schemas, _ := s.Schemas() // the statement has read them already
	return pgcatalog.ColumnNumbers(schemas, o)
}
