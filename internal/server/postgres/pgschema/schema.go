package pgschema

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"iter"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Schema is a contract as PostgreSQL's clients see it. It is immutable. Its expressions and definitions are in PostgreSQL's SQL.
type Schema struct {
	Name      string
	Contract  *sqlcontract.Contract
	Tables    []*Table // and views
	Enums     []*pgvalue.Type
	Sequences []*Sequence // also those of serial and identity columns

	// Positions has pg_enum.enumsortorder of the labels, by the name of their enum.
	Positions map[string][]float32

	labels map[string]string // by the name of an enum: the view that has its labels
	origin origin
}

// Table is a table or a view.
type Table struct {
	pgsql.Relation
	Defaults    map[string]string // by column: its default, or the expression that generates it
	Comments    map[string]string // by column, and under "" that of the table
	Constraints []Constraint
	Indexes     []Index // also those of constraints
	Query       string  // of a view

	declaration
	columnNotes map[string]sqltext.Notes
	typeChecks  map[string]Constraint // by column; they are not among Constraints
	generators  map[string][]string   // by generated column: those that it uses
	sequences   []*Sequence           // of the columns whose keys the ledger generates

	parents    []string // the stored names of the tables that it refers to, in small letters
	choseNames bool     // the name of a sequence is not in the source, and so depends on the other relations
}

// Constraint is a constraint of a table.
type Constraint struct {
	Name    string
	Kind    byte // p, u, f or c, as in pg_constraint
	Columns []string
	Check   string

	NotValid bool // the visible rows may break it, see Schema.SeenBy

	// Of a foreign key:
	Parent               string
	ParentColumns        []string
	OnUpdate, OnDelete   string // such as NO ACTION
	Deferrable, Deferred bool

	Comment string
	declaration
}

// Index is an index of a table.
type Index struct {
	Name            string
	Unique, Primary bool
	Keys            []IndexKey
	Where           string
	Method          string // empty for btree
	Comment         string

	declaration          // zero for the index of a constraint
	columns     []string // all that it uses
}

// OfConstraint reports whether the index is that of a primary key or a UNIQUE constraint.
func (x Index) OfConstraint() bool { return x.stored == "" }

// IndexKey is a column or an expression of an index.
type IndexKey struct {
	Column, Expression string
	Descending         bool
	Class              string // its operator class, unless that is the default
	Collation          string // C, POSIX or default if the key names one
}

// Sequence is a sequence.
type Sequence struct {
	Name                       string
	Type                       *pgvalue.Type
	Start, Increment, Min, Max int64
	Cycle                      bool
	Table, Column              string // that own it
	Identity                   bool   // its column is GENERATED AS IDENTITY, and not serial

	schema string
	always bool // GENERATED ALWAYS
	// The ledger generates the keys of its column, or else a table has its position.
	keys *sqlcontract.Sequence
	row  *sqlcontract.Table
}

// declaration is an object as the source has it.
type declaration struct {
	stored string // its name
	body   string // what follows the name
	notes  sqltext.Notes
}

func (d declaration) sql() string { return quote(d.stored) + " " + d.body + d.notes.String() }

// firstOID is the lowest OID of an object that a user has created.
const firstOID = 16384

// OID returns the OID of an object, which depends only on its kind, such as "relation" or "type", and its names. It is at least 16384, and below 2^31.
func OID(kind string, names ...string) uint32 {
	sum := sha256.Sum256([]byte(kind + "\x00" + strings.Join(names, "\x00")))
	return firstOID + binary.BigEndian.Uint32(sum[:])%(1<<31-firstOID)
}

// Table returns a table or view, or nil.
func (s *Schema) Table(name string) *Table {
	return slicesx.Find(s.Tables, func(t *Table) bool { return t.Name == name })
}

// Enum returns an enum type, or nil.
func (s *Schema) Enum(name string) *pgvalue.Type {
	return slicesx.Find(s.Enums, func(t *pgvalue.Type) bool { return t.Name == name })
}

// Sequence returns a sequence, or nil.
func (s *Schema) Sequence(name string) *Sequence {
	return slicesx.Find(s.Sequences, func(q *Sequence) bool { return q.Name == name })
}

// owned returns the sequence of a column, or nil.
func (s *Schema) owned(table, column string) *Sequence {
	return slicesx.Find(s.Sequences, func(q *Sequence) bool { return q.Table == table && q.Column == column })
}

// index returns an index with its table, or nil.
func (s *Schema) index(name string) (*Table, *Index) {
	for _, t := range s.Tables {
		for i := range t.Indexes {
			if t.Indexes[i].Name == name {
				return t, &t.Indexes[i]
			}
		}
	}
	return nil, nil
}

// kindOf returns "table", "view", "sequence" or "index", or "" if no relation has the name.
func (s *Schema) kindOf(name string) string {
	if t := s.Table(name); t != nil && t.View {
		return "view"
	} else if t != nil {
		return "table"
	} else if s.Sequence(name) != nil {
		return "sequence"
	} else if t, _ := s.index(name); t != nil {
		return "index"
	}
	return ""
}

// references returns the foreign keys that refer to a table, each with its own table.
func (s *Schema) references(parent string) iter.Seq2[*Table, Constraint] {
	return func(yield func(*Table, Constraint) bool) {
		for _, t := range s.Tables {
			for _, k := range slices.Backward(t.Constraints) { // dropping one then renumbers no other
				if k.Parent == parent && !yield(t, k) {
					return
				}
			}
		}
	}
}

func (t *Table) constraint(name string) *Constraint {
	for i := range t.Constraints {
		if t.Constraints[i].Name == name {
			return &t.Constraints[i]
		}
	}
	return nil
}

// storedColumn returns a column by its name in the source, or nil.
func (t *Table) storedColumn(name string) *pgsql.Column {
	for i := range t.Columns {
		if c := &t.Columns[i]; strings.EqualFold(cmp.Or(c.Stored, c.Name), name) {
			return c
		}
	}
	return nil
}
