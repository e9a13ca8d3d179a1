// Package pgschema shows a contract as a schema of PostgreSQL, and runs PostgreSQL's DDL on it. The contract's source is the only record of the schema.
package pgschema

import (
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/pgsql"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Schema is a contract as PostgreSQL's clients see it. It is immutable. Its expressions and definitions are in PostgreSQL's SQL.
type Schema struct {
	Name      string
	Contract  *sqlcontract.Contract
	Tables    []*Table // and views
	Enums     []*pgvalue.Type
	Sequences []*Sequence // also those of serial and identity columns
}

// Table is a table or a view.
type Table struct {
	pgsql.Relation
	Defaults    map[string]string // by column: its default, or the expression that generates it
	Comments    map[string]string // by column, and under "" that of the table
	Constraints []Constraint
	Indexes     []Index // also those of constraints
	Query       string  // of a view
}

// Constraint is a constraint of a table.
type Constraint struct {
	Name    string
	Kind    byte // p, u, f or c, as in pg_constraint
	Columns []string
	Check   string

	// Of a foreign key:
	Parent               string
	ParentColumns        []string
	OnUpdate, OnDelete   string // such as NO ACTION
	Deferrable, Deferred bool
}

// Index is an index of a table.
type Index struct {
	Name            string
	Unique, Primary bool
	Keys            []IndexKey
	Where           string
}

// IndexKey is a column or an expression of an index.
type IndexKey struct {
	Column, Expression string
	Descending         bool
}

// Sequence is a sequence.
type Sequence struct {
	Name                       string
	Type                       *pgvalue.Type
	Start, Increment, Min, Max int64
	Cycle                      bool
	Table, Column              string // that own it
	Identity                   bool   // its column is GENERATED AS IDENTITY, and not serial
}
