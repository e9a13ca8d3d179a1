package compiler

import (
	"strconv"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// A parser parses AERGOSQL's own statements by recursive descent and cuts out the SQL between them,
// which SQLite prepares later. It fills the parts of a Contract that do not depend on the schema.
type parser struct {
	*aergosql.Source
	i       int // next token
	system  bool
	engine1 bool

	contract *ir.Contract
	starts   []int // the offsets of the statements after DIALECT
	objects  []*object
	pending  []*pending // queries to prepare, in source order
	offsets  map[any]int
	scope    *scope // of the current action
	depth    int
	count    int // statements of the current action

	current    *ir.Action // current action, or the placeholder for a MIGRATION
	migrating  bool
	migrations map[*ir.Migration][]*pending

	readRules []readRuleTokens // of contract.ReadRules

	lets map[*ir.Action]map[string]string // the types that LETs declare, by variable
}

// pending is a query that SQLite has not prepared yet.
type pending struct {
	q        *ir.Query
	use      queryUse
	action   *ir.Action
	segments []segment
	rows     *rowScope // of a FOR: gets the columns of the query
	refs     []rowRef  // uses of :row.column in the query

	let       string // the variable that gets its value
	condition bool   // its value is true or false

	// Of dialect 2:
	bound   sqltype.Bound
	settled variables // the extended types that its open parameters have taken
	err     error     // of the binder
}

type queryUse int

const (
	useExpression queryUse = iota // one value
	useStatement                  // a statement; its rows are returned
	useRows                       // rows of a FOR
	useReturn
	useCheck // of an INVARIANT
)

// segment maps a part of a query's SQL to the source.
type segment struct{ sql, src, n int }

// scope has the names visible in one action.
type scope struct {
	vars  []string        // parameters and LET variables so far
	adhoc map[string]bool // the parameters of ad-hoc statements, which can be thousands
	rows  []*rowScope     // parameters ROW OF, then the rows of the surrounding FORs
}

type rowScope struct {
	name    string
	columns []string
	of      *ir.RowOf // of a parameter; nil for a FOR
}

type rowRef struct {
	row    *rowScope
	column string
	off    int
}

func parse(s *aergosql.Source, o options) (*parser, error) {
	p := &parser{Source: s, system: o.system, engine1: o.engine1, contract: &ir.Contract{Name: s.Name, Source: s.Text}, offsets: map[any]int{}, migrations: map[*ir.Migration][]*pending{}}
	if s.Dialect > 1 {
		s.Tokens = sqltext.WithoutNotes(s)
	}
	if !p.is("DIALECT") {
		return nil, p.unexpected("a contract must begin with DIALECT 2; or DIALECT 1;")
	}
	p.i++
	if p.Val(p.i) != strconv.Itoa(s.Dialect) {
		return nil, p.Fail(fault.NotSupportedYet, p.off(), "write DIALECT 2; or DIALECT 1;", "this program knows only dialects 1 and 2")
	}
	p.i++
	p.contract.Dialect = s.Dialect
	if err := p.expect(";"); err != nil {
		return nil, err
	}
	for p.i < len(p.Tokens) {
		p.starts = append(p.starts, p.off())
		if err := p.statement(); err != nil {
			return nil, err
		}
	}
	return p, nil
}

// statement parses one statement at the top level.
func (p *parser) statement() error {
	switch w := p.Upper(p.i); w {
	case "CREATE":
		return p.create()
	case "MERGE":
		return p.mergeRule()
	case "READ":
		return p.readRule()
	case "INVARIANT":
		return p.invariant()
	case "DIALECT":
		return p.Fail(fault.ContractSyntax, p.off(), "", "DIALECT is allowed only once, at the beginning")
	case "USE":
		if p.is("USE", "LEDGER") && p.Op(p.i+3, ";") { // a contract may be called ledger
			return p.useLedger()
		}
		return p.use()
	case "MIGRATION":
		return p.migration()
	case "OWNER":
		return p.ownerMayNot()
	case "ROLE":
		return p.roleMayWrite()
	case "LANGUAGE", "UNION", "REPLAY", "ERASABLE":
		if p.is("LANGUAGE", "EVM") {
			return p.languageEVM()
		}
		return p.reserved(w)
	case "CALL", "SELECT", "INSERT", "UPDATE", "DELETE", "REPLACE", "WITH", "VALUES", "REQUIRE", "LET", "IF", "FOR", "EMIT", "RETURN":
		return p.Fail(fault.ContractSyntax, p.off(), "write it between BEGIN and END of a CREATE ACTION, or of a CONSTRUCTOR, which runs once at the deploy", "%s is allowed only in an action", w)
	default:
		if why, next := sqltext.ForbiddenStatement(w); why != "" {
			return p.Fail(fault.NotDeterministic, p.off(), next, "%s is not allowed in a contract: %s", w, why)
		}
		return p.unexpected("expected CREATE, MERGE RULE, READ RULE, INVARIANT, MIGRATION, OWNER MAY NOT, ROLE … MAY WRITE or USE")
	}
}

// reserved refuses a keyword that is reserved for a later version.
func (p *parser) reserved(word string) error {
	return p.Fail(fault.NotSupportedYet, p.off(), "leave it out", "%s is reserved for a later version of AERGOSQL", word)
}
