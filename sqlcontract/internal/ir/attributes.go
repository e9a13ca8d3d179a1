package ir

import (
	"slices"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/engine/function"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// Package sqlcontract releases the types of this package through aliases, so each exported field or method is public API. What
// only the compiler and the executor share is kept in private fields, which the functions of this file reach.

// compilation has what the compiler records about a whole contract.
type compilation struct {
	Plain *plaindb.Schema // see Contract.Plain
	Once  bool            // see RunOnce

	Work        uint64 // estimated microseconds of compiling; a deploy pays gas for them
	AdhocOffset int    // offset in Source of the ad-hoc statements that were compiled into the contract, or 0

	// Of dialect 2:
	Mentions          []Mention               // in the order of the source
	TriggersScan      bool                    // see program.Scans
	TriggersSpeculate bool                    // see program.Speculative
	AdhocTypes        map[string]sqltype.Type // by name with its colon: the extended types that texts among the ad-hoc arguments have taken
}

// CompilationOf returns the compiler's record of a contract.
func CompilationOf(c *Contract) *compilation { return &c.compilation }

// program describes SQLite's program for a query. It decides the query's gas.
type program struct {
	Once         bool // see RunOnce
	Weight       sqlfunc.Weight
	Instructions int  // including those of triggers and foreign-key actions
	Adhoc        bool // the query is part of ad-hoc statements, so the executor caches it only for a while
	// Scans is set if the statement reads tables, so that its plan decides how often it calls a function.
	Scans bool
	// Speculative is set if an expression that can fail is evaluated on rows that the plan chooses.
	Speculative bool
}

// ProgramOf returns the description of a query's program.
func ProgramOf(q *Query) *program { return &q.program }

// EngineQuery returns a placeholder under which the executor meters a read-only statement of its own.
func EngineQuery(weight sqlfunc.Weight) *Query {
	return &Query{ReadOnly: true, program: program{Weight: weight}}
}

// access lists the tables that a prepared MIGRATION block uses.
type access struct {
	Reads  []string        // tables of the old version, sorted
	Fills  map[string]bool // tables of the new version that the block inserts into
	Writes map[string]bool // tables of the new version that the block inserts into, updates or deletes from
}

// AccessOf returns the tables that a block uses. They are known only after the block was prepared.
func AccessOf(m *Migration) *access { return &m.access }

// linkage has what is needed to load the code of a function, and to show an error in it.
type linkage struct {
	Offset    int // in Source: of the module's path, or of the script's first byte
	Signature function.Signature
}

// LinkageOf returns the linkage of a function.
func LinkageOf(f *Function) *linkage { return &f.linkage }

// CallMode has the rules for one call. Only the EVM module, which makes calls at run time, sets the first two.
type CallMode struct {
	FromEVM  bool // an INTEGER argument may arrive as a text of digits
	ReadOnly bool // the called action must be READONLY

	Into sqlvalue.Type // of the variable that gets the result, if that has a declared or an extended type
}

// ModeOf returns the mode of a call.
func ModeOf(k *Call) *CallMode { return &k.mode }

// ConstantOf returns the constant with which a total is compared: an int64, or in dialect 2 also a decimal.Decimal.
func ConstantOf(c *Compare) any {
	if c.exact != nil {
		return *c.exact
	}
	return c.Constant
}

// SetExactConstant makes a comparison that is being compiled one with a decimal.
func SetExactConstant(c *Compare, d decimal.Decimal) { c.exact = &d }

// ForeignKeys returns the FOREIGN KEYs of a table.
func ForeignKeys(t *Table) []ForeignKey { return t.foreign }

// AddForeignKey adds a FOREIGN KEY to a table that is being compiled.
func AddForeignKey(t *Table, k ForeignKey) { t.foreign = append(t.foreign, k) }

// CopyTable returns a table for another version of its contract. Only the line and the foreign keys of the copy may be changed.
func CopyTable(t *Table) *Table {
	copied := *t
	copied.foreign = slices.Clone(t.foreign)
	for i, k := range t.foreign {
		copied.foreign[i].From = slices.Clone(k.From)
		copied.foreign[i].To = slices.Clone(k.To)
	}
	return &copied
}

// ColumnsRead returns the columns of a proven row that the action uses.
func ColumnsRead(o *RowOf) []string { return o.reads }

// AddColumnRead records that an action that is being compiled uses a column of a proven row.
func AddColumnRead(o *RowOf, column string) {
	if !slices.Contains(o.reads, column) {
		o.reads = append(o.reads, column)
	}
}

// RunOnce returns a copy of a contract whose ad-hoc statements may use every function, because nobody replays them.
func RunOnce(c *Contract) *Contract {
	once := *c
	once.compilation.Once = true
	return &once
}

// LimitsOf returns the dialect whose limits hold for the statements of a contract.
func LimitsOf(c *Contract) int {
	if c.compilation.Once {
		return 2
	}
	return c.Dialect
}
