package sqlsession

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/personal"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/affinity"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/history"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Deployed reads the current versions of the contracts that users have deployed.
func Deployed(l *ledger.Ledger, revision string, infos []ledger.ContractInfo) (list []*sqlcontract.Contract, err error) {
	for _, info := range infos {
		if !info.Current || sqlcontract.IsSystem(info.Name) {
			continue
		}
		contract, _, err := l.Contract(revision, info.Name)
		if err != nil {
			return nil, err
		}
		list = append(list, contract)
	}
	return list, nil
}

// LedgerSchema is the [sqltype.Schema] of one statement on the ledger.
type LedgerSchema struct {
	ledger   *ledger.Ledger
	revision string
	present  []*sqlcontract.Contract // at revision

	past      map[string][]*sqlcontract.Contract // by the revisions after AS OF
	system    map[string]*sqlcontract.Contract
	functions []sqlcontract.TableFunction
	first     *sqlcontract.Contract // of the first table, whose functions a write can call
	err       error                 // the first failure to read a contract
}

// NewLedgerSchema returns the schema for a statement that runs on a revision. present are the contracts that are deployed there.
func NewLedgerSchema(l *ledger.Ledger, revision string, present []*sqlcontract.Contract) *LedgerSchema {
	return &LedgerSchema{ledger: l, revision: revision, present: present}
}

// Err returns the first failure to read a contract.
func (s *LedgerSchema) Err() error { return s.err }

// maxRevisions is how many revisions a query can read AS OF.
const maxRevisions = 64

// At returns the deployed contracts at a revision, or for "" those that the statement runs on.
func (s *LedgerSchema) At(revision string) []*sqlcontract.Contract {
	if revision == "" {
		return s.present
	}
	if s.past == nil {
		s.past = map[string][]*sqlcontract.Contract{}
	}
	if _, read := s.past[revision]; !read && s.err == nil && len(s.past) < maxRevisions {
		var state objectstore.Hash
		if state, s.err = s.ledger.StateOf(revision); s.err == nil {
			s.past[revision], s.err = s.ledger.Engine().QueriedContracts(state)
		}
	}
	return s.past[revision]
}

// Contract returns a deployed or system contract, or nil.
func (s *LedgerSchema) Contract(name, revision string) *sqlcontract.Contract {
	if !slices.Contains(sqlcontract.SystemContracts(), name) {
		list := s.At(revision)
		if i := slices.IndexFunc(list, func(c *sqlcontract.Contract) bool { return c.Name == name }); i >= 0 {
			return list[i]
		}
		return nil
	}
	if s.system == nil {
		s.system = map[string]*sqlcontract.Contract{}
	}
	if s.system[name] == nil && s.err == nil {
		s.system[name], _, s.err = s.ledger.Contract(s.revision, name)
	}
	return s.system[name]
}

// Table implements [sqltype.Schema]. The ledger itself refuses an unqualified name that several contracts have.
func (s *LedgerSchema) Table(schema, name, revision string) *sqltype.Table {
	if schema == sqlcontract.QuerySchema {
		if f := s.tableFunction(schema, name); f != nil {
			return &sqltype.Table{Schema: schema, Columns: f.Results}
		}
		return nil
	}
	if schema != "" {
		return s.tableOf(s.Contract(schema, revision), s.NameAt(schema, name, revision))
	}
	for _, c := range s.At(revision) {
		if t := s.tableOf(c, s.NameAt(c.Name, name, revision)); t != nil && !personal.Is(c.Name) {
			return t
		}
	}
	for _, system := range sqlcontract.SystemContracts() {
		if t := s.tableOf(s.Contract(system, revision), name); t != nil && system != sqlcontract.LinkContract {
			return t
		}
	}
	return nil
}

// NameAt returns the name that a present table has at a revision. It returns any other name as it is.
func (s *LedgerSchema) NameAt(contract, table, revision string) string {
	if revision == "" {
		return table
	}
	if is, was := s.Contract(contract, ""), s.Contract(contract, revision); is != nil && was != nil && is.Table(table) != nil {
		if then := was.TableStoredAs(is.Table(table).StoredAs()); then != nil && then.Name != is.Table(table).Name {
			return then.Name
		}
	}
	return table
}

func (s *LedgerSchema) tableOf(c *sqlcontract.Contract, name string) *sqltype.Table {
	found := TableOf(c, name)
	if found != nil {
		s.Use(c)
	}
	return found
}

// TableOf returns a table or view of a contract, or nil.
func TableOf(c *sqlcontract.Contract, name string) *sqltype.Table {
	if c == nil {
		return nil
	}
	found := &sqltype.Table{Schema: c.Name, Name: name, Dialect: c.Dialect}
	if t := c.Table(name); t != nil {
		found.Columns = slicesx.Map(t.Columns, func(x sqlcontract.Column) sqltype.Column {
			return sqltype.Column{Name: x.Name, Type: sqltype.Named(x.Type), Declared: x.Type, Generated: x.Generated}
		})
		for i := 0; c.Plain() != nil && i < len(t.Columns); i++ {
			found.Columns[i].Type = expectedType(c.Plain().Table(name).Columns[i])
		}
		found.Key = slicesx.Map(t.Key, func(i int) sqltype.Column { return found.Columns[i] })
		if p := c.Plain(); p != nil && p.Table(name).Columns[len(t.Columns)-1].Hidden { // a star does not have the rowid
			found.Columns = found.Columns[:len(t.Columns)-1]
		}
	} else if i := slices.IndexFunc(c.Schema, func(o sqlcontract.Object) bool { return o.Type == "view" && aergosql.Fold(o.Name) == name }); i >= 0 {
		found.View = c.Schema[i].Statement()
	} else {
		return nil
	}
	return found
}

// Use notes that the statement names a table of a contract. It can call the functions of the first such contract.
func (s *LedgerSchema) Use(c *sqlcontract.Contract) { s.first = cmp.Or(s.first, c) }

// expectedType returns the type that the declaration of a plain database's column suggests.
func expectedType(c plaindb.Column) sqltype.Type {
	switch {
	case c.Type == affinity.Rowid, strings.Contains(strings.ToUpper(c.Declared), "INT"):
		return sqltype.Integer
	case strings.EqualFold(c.Declared, "BLOB"):
		return sqltype.Blob
	}
	return map[affinity.Type]sqltype.Type{affinity.Real: sqltype.Real, affinity.Text: sqltype.Text}[c.Type]
}

// variables are the values that every write can use.
var variables = map[string]sqltype.Type{
	"@caller": sqltype.Text, "@signer": sqltype.Text, "@contract": sqltype.Text, "@ledger": sqltype.Text, "@txid": sqltype.Text,
	"@created": sqltype.Integer, "@time": sqltype.Integer, "@height": sqltype.Integer,
}

// Routine implements [sqltype.Schema].
func (s *LedgerSchema) Routine(schema, name string) *sqltype.Routine {
	if schema != "" {
		if c := s.Contract(schema, ""); c != nil && c.Action(name) != nil {
			return &sqltype.Routine{Params: typedColumns(c.Action(name).Params), Results: typedColumns(c.Action(name).Returns)}
		}
		return nil
	}
	if t, ok := variables[name]; ok {
		return &sqltype.Routine{Results: []sqltype.Column{{Type: t}}}
	}
	if f := s.tableFunction("", name); f != nil || s.first == nil {
		return f
	}
	for _, f := range s.first.Functions {
		if f.Name == name {
			return &sqltype.Routine{Params: typedColumns(f.Params), Results: []sqltype.Column{{Type: sqltype.Named(f.Returns)}}}
		}
	}
	return nil
}

// tableFunction returns a function on the history or a table of the directory, or nil.
func (s *LedgerSchema) tableFunction(schema, name string) *sqltype.Routine {
	if s.functions == nil {
		s.functions = history.Of(s.ledger, objectstore.Hash{}).Functions
	}
	for _, f := range s.functions {
		if f.Schema == schema && f.Name == name {
			// The parameters without a type take the key of a row.
			keyed := slices.ContainsFunc(f.Params, func(p sqlcontract.Param) bool { return p.Type == "" })
			return &sqltype.Routine{Params: typedColumns(f.Params), Results: typedColumns(f.Columns), Keyed: keyed}
		}
	}
	return nil
}

func typedColumns(params []sqlcontract.Param) []sqltype.Column {
	return slicesx.Map(params, func(p sqlcontract.Param) sqltype.Column {
		return sqltype.Column{Name: p.Name, Type: sqltype.Named(p.Type)}
	})
}
