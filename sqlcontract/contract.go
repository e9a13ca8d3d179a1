package sqlcontract

import (
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// The types of a compiled contract are declared in package internal/ir, where the compiler and the executor share them.
// Their fields and methods are documented there: go doc -all ./sqlcontract/internal/ir

// Contract is one compiled version of a contract. Every statement in it was prepared once against
// the schema and passed the authorizer. It is immutable and safe for concurrent use.
type Contract = ir.Contract

// Object is one schema object with the exact SQL that creates it.
type Object = ir.Object

// Table is the layout of one table in the state map. Key and Values select the columns of the key
// tuple and of the row value.
type Table = ir.Table

// Column is one column. Default is the constant for a missing trailing cell, nil for NULL.
type Column = ir.Column

// Use is a USE statement: an alias for another contract.
type Use = ir.Use

// Visibility says who may call an action.
type Visibility = ir.Visibility

// The visibilities. Private is the default.
const (
	Private = ir.Private
	Public  = ir.Public
	Role    = ir.Role
	Owner   = ir.Owner
)

// Action is one compiled action.
type Action = ir.Action

// Param is a parameter or a returned column.
type Param = ir.Param

// Statement is one statement of an action's body. Exactly one of the pointers is set.
type Statement = ir.Statement

// Query is a piece of SQL that SQLite prepares. An expression is wrapped as SELECT (expr). Params
// are the names of its parameters in SQLite's order, with their sigil: ":sku", "@caller",
// ":row$price". The last one is :row.price in the source; '.' and '$' have the same length, so
// offsets stay the same.
type Query = ir.Query

// Require ends the action with AG0410 and the text unless Cond is true.
type Require = ir.Require

// For runs Body for each row of Rows. Column c of the row is the variable Row+"$"+c. All rows are
// read before the body runs first.
type For = ir.For

// Emit adds an event. Values is a SELECT with a column for each name.
type Emit = ir.Emit

// Call runs an action of the same or of another contract.
type Call = ir.Call

// CallArg is the compiler's information about an argument.
type CallArg = ir.CallArg

// MergeRule is one MERGE RULE statement, checked against the schema.
type MergeRule = ir.MergeRule

// ReadRule is one READ RULE statement, checked against the schema.
type ReadRule = ir.ReadRule

// Invariant is an INVARIANT statement: FOR EACH, with a Check over the changed row, or TOTAL.
type Invariant = ir.Invariant

// Compare is the CHECK of a TOTAL invariant: total Op operand. The operand is Other, or Table with
// Column, or else Constant. A missing total or row counts as 0.
type Compare = ir.Compare

// Migration is a MIGRATION FROM block. It converts the rows of version From if the new version has
// another layout. A Contract has only the parsed block; CompileMigration prepares it.
type Migration = ir.Migration

// Function is a CREATE FUNCTION: foreign code that computes a value from its arguments. It reads and writes no table.
type Function = ir.Function

// RowOf says which rows a parameter ROW OF or NO ROW OF takes. The argument is a BLOB that proves the row or its absence; see
// package ledger/proof.
type RowOf = ir.RowOf

// A Pin lets the rows of one table of another ledger count.
type Pin = ir.Pin

// AnyLink is the link of a parameter that takes rows of every linked ledger.
const AnyLink = ir.AnyLink

// QuerySchema is the schema that shows the ledger's directory in queries. No contract may have this
// name.
const QuerySchema = ir.QuerySchema

// ErrColumns means that a stored row has more cells than the table has columns: another version of
// the contract wrote it.
var ErrColumns = ir.ErrColumns

// IsSystem tells whether a name belongs to a system contract. Every ledger has these contracts, and
// nobody can deploy them.
func IsSystem(contract string) bool {
	return ir.IsSystem(contract)
}

// IsFeeTable tells whether only the engine writes a table of a coin. Its rows belong to one first-parent history: no merge or revert
// changes them.
func IsFeeTable(name string) bool {
	return ir.IsFeeTable(name)
}

// SameCell tells whether two cells have the same type and value. Here NULL equals NULL.
func SameCell(a, b any) bool {
	return ir.SameCell(a, b)
}
