package ir

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/objectstore"
)

// PlainWriter is the role that may change the rows of a plain database, besides its owner.
const PlainWriter = "editor"

// Plain returns nil unless the contract is a plain database: tables with SQLite's own rules, and no actions. Its Dialect is 0.
func (c *Contract) Plain() *plaindb.Schema { return c.compilation.Plain }

// OfPlain returns a plain database as a contract.
func OfPlain(s *plaindb.Schema) *Contract {
	c := &Contract{Name: s.Name, Source: s.Source, Code: objectstore.Sum(objectstore.KindCode, []byte(s.Source)), Writers: []string{PlainWriter}}
	c.compilation.Plain = s
	for _, o := range s.Objects {
		c.Schema = append(c.Schema, Object{Type: o.Type, Name: o.Name, Table: o.Table, SQL: o.SQL})
	}
	for _, p := range s.Tables {
		t := &Table{Name: p.Name, Key: p.Key, Values: p.Values, Line: 1, Internal: p.Internal, Columns: slicesx.Map(p.Columns, func(x plaindb.Column) Column {
			return Column{Name: x.Name, Type: string(x.Type), NotNull: x.NotNull, Default: x.Default, Generated: x.Generated}
		})}
		t.IsFile, t.HasLineID = p.IsFile, p.IsFile && p.HasLineID()
		for _, k := range p.Parents {
			to := slicesx.Map(k.To, func(i int) string { return k.Table.Columns[i].Name })
			AddForeignKey(t, ForeignKey{Parent: k.Table.Name, From: t.Names(k.From), To: to, OnDelete: "NO ACTION"})
		}
		c.Tables = append(c.Tables, t)
	}
	return c
}

// SignedLayout describes the rows of a table for a transaction with row changes. A type loses its length, which may grow in a later version.
func SignedLayout(t *Table) rowset.Layout {
	column := func(s Slot) rowset.Column {
		if s.Column == nil {
			return rowset.Column{Name: s.Name}
		}
		kind, _, _ := strings.Cut(s.Column.Type, "(")
		return rowset.Column{Name: s.Name, Type: kind, Default: s.Column.StoredDefault()}
	}
	return rowset.Layout{Values: slicesx.Map(Slots(t), column), Key: slicesx.Map(t.Key, func(i int) rowset.Column {
		return column(Slot{t.Columns[i].StoredAs(), &Column{Type: t.Columns[i].Type}})
	})}
}
