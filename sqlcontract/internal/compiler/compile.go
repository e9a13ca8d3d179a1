package compiler

import (
	"cmp"
	"errors"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Compile parses a contract and prepares all its SQL once against an empty database with the contract's schema. It stops at
// the first error.
func Compile(name, source string) (*ir.Contract, error) {
	if !plaindb.Is(source) {
		return withEnoughMemory(func() (*ir.Contract, error) { return compileWithCache(name, source) })
	} else if err := ir.CheckContractName(name, false); err != nil {
		return nil, err
	}
	schema, err := plaindb.Parse(name, source)
	if err != nil {
		return nil, err
	}
	return ir.OfPlain(schema), nil
}

// compileWithCache compiles only what differs from recent versions of the contract, if it can.
func compileWithCache(name, source string) (*ir.Contract, error) {
	if !hasLackedMemory() {
		if c := recentParts.recompile(name, source); c != nil {
			return c, nil
		}
	}
	return compile(name, source, options{dialect: aergosql.DialectOf(source)})
}

// MayNeedEngine2 tells whether Compile and CompileDialect1 can differ for a source.
func MayNeedEngine2(source string) bool {
	return aergosql.DialectOf(source) > 1 || plaindb.Is(source) || strings.Contains(source, evm.Module2)
}

// CompileDialect1 is Compile for engine 1, which knows no other dialect and no later EVM module.
func CompileDialect1(name, source string) (*ir.Contract, error) {
	return compile(name, source, options{dialect: 1, engine1: true})
}

// CompileSystem is Compile for a system contract, whose names may begin with aergo_.
func CompileSystem(name, source string) (*ir.Contract, error) {
	return compile(name, source, options{dialect: 1, system: true})
}

type options struct {
	dialect int
	system  bool
	engine1 bool
	linting bool // the result is for the author, so it may depend on SQLite's plans
}

func compile(name, source string, o options) (*ir.Contract, error) {
	return withEnoughMemory(func() (*ir.Contract, error) { return compileWhole(name, source, o) })
}

func compileWhole(name, source string, o options) (done *ir.Contract, err error) {
	if err := ir.CheckContractName(name, o.system); err != nil {
		return nil, err
	}
	s, err := aergosql.NewSourceIn(o.dialect, name, source)
	if err != nil {
		return nil, err
	}
	p, err := parse(s, o)
	if err != nil {
		return nil, err
	}
	p.contract.Code = objectstore.Sum(objectstore.KindCode, []byte(source))
	c := &compiler{parser: p, auth: &Authorizer{creatingSchema: true, dialect: o.dialect}, linting: o.linting}
	defer c.close()
	defer func() { err = c.recordWork(done, err) }()
	steps := []func() error{c.schema, c.checkDML, c.readable}
	if o.dialect > 1 {
		steps = []func() error{c.boundSchema, c.checkStoredTables, c.checkForeignKeyTypes, c.checkDML}
	}
	if err := run(append(steps, c.code)...); err != nil {
		return nil, err
	}
	if o.dialect > 1 {
		ir.CompilationOf(p.contract).Mentions = c.mentions()
	}
	return p.contract, nil
}

// run runs steps until one fails.
func run(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// code compiles all that is not the schema.
func (c *compiler) code() error {
	return run(c.functions, c.queries, c.rules, c.checkReadRules, c.ownerRights, c.ownCalls)
}

// hasCode reports whether code has SQL to prepare against the schema.
func (c *compiler) hasCode() bool {
	return len(c.pending) > 0 || len(c.readRules) > 0 || len(c.contract.Invariants) > 0
}

// compiler has the parser's result and a scratch database for preparing SQL.
type compiler struct {
	*parser
	conn      *sqlite.Conn
	auth      *Authorizer
	steps     uint64 // work so far, without the authorizer's share
	workLimit uint64 // limit of work; 0: WorkLimit
	longest   int    // bytes of the longest literal in the schema

	cancelled func() bool // see sqltype.Env; may be nil

	old *ir.Contract // previous version, when preparing a MIGRATION; else nil

	linting bool          // see options
	isPart  bool          // the source has one table or index of a contract, see part
	uses    []sqltype.Use // what the binder has resolved so far
}

func (c *compiler) close() {
	if c.conn != nil {
		c.conn.Close() // the database is empty: ignore an error
	}
}

// open creates the empty scratch database.
func (c *compiler) open() (err error) {
	c.close()
	if c.conn, err = sqlite.Open(":memory:", sqlite.Options{}); err != nil {
		return err
	}
	if err := SetLimits(c.conn, c.Dialect); err != nil {
		return err
	}
	if c.Dialect > 1 {
		if err := c.conn.Exec("PRAGMA page_size = 512"); err != nil { // each table and index takes a page, which stays empty
			return err
		}
		if err := DefineGenerators(c.conn, Generators{}); err != nil {
			return err
		}
	}
	if err := c.conn.SetForeignKeys(true); err != nil {
		return err
	}
	c.conn.SetCompileProgress(1, func() bool {
		c.steps += workStep
		return c.overWorkLimit()
	})
	c.conn.SetAuthorizer(c.auth.Authorize)
	return nil
}

// work estimates the time for compiling so far, see MaxWork.
func (c *compiler) work() uint64 { return c.steps + c.auth.names*workName }

// recordWork records the work in the compiled contract, or in the error.
func (c *compiler) recordWork(done *ir.Contract, err error) error {
	if err != nil {
		return &compileError{err, c.work()}
	}
	ir.CompilationOf(done).Work = c.work()
	return nil
}

// compileError is the error of a source that does not compile, with the work until then.
type compileError struct {
	error
	work uint64
}

func (r *compileError) Unwrap() error { return r.error }

// Work returns the work that was spent on the result of a call that compiles, whether it succeeded or failed.
func Work(c *ir.Contract, err error) uint64 {
	if failed, ok := errors.AsType[*compileError](err); ok {
		return failed.work
	}
	if err != nil {
		return 0
	}
	return ir.CompilationOf(c).Work
}

func (c *compiler) overWorkLimit() bool {
	return c.work() > cmp.Or(c.workLimit, WorkLimit(c.contract.Dialect))
}

// prepare prepares one statement under the authorizer.
func (c *compiler) prepare(sql string) (*sqlite.Stmt, error) {
	c.auth.Reset()
	if c.overWorkLimit() {
		return nil, &sqlite.Error{Code: sqlite.CodeInterrupt}
	}
	s, tail, err := c.conn.Prepare(sql)
	if err == nil && (s == nil || strings.TrimSpace(tail) != "") {
		if s != nil {
			s.Finalize()
		}
		err = errors.New("the text is not exactly one statement")
	}
	if err != nil {
		return nil, err
	}
	if at := c.textAsName(sql); at >= 0 {
		s.Finalize()
		c.auth.deny("", "a name is expected here, not a text", "write the name without quotes")
		return nil, &sqlite.Error{Code: sqlite.CodeAuth, Message: "a text as a name", Offset: at}
	}
	return s, nil
}
