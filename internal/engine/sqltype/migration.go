package sqltype

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// A Migration is a parsed MIGRATION block. A merge asks it whether the rows of another branch can follow the migration.
type Migration struct {
	sqltext.MigrationBlock
	*Usage

	steps    []migrationStep
	isOpaque bool // it has more than writes and REQUIREs, such as a condition, a loop or a variable
}

// A migrationStep is a write or a REQUIRE.
type migrationStep struct {
	*statement       // for a REQUIRE, a query of its condition and its message
	required   *expr // the condition of a REQUIRE, or nil
}

// Migrations reads the MIGRATION blocks of a source that the engine has compiled before.
func Migrations(source string) []*Migration {
	return slicesx.Map(sqltext.MigrationBlocks(source), migrationOf)
}

func migrationOf(block sqltext.MigrationBlock) *Migration {
	m := &Migration{MigrationBlock: block, Usage: UsageOf(block.SQL)}
	p := newOutlineParser(block.SQL)
	for p.at < len(p.tokens) {
		switch {
		case p.accept(";"):
		case p.accept("REQUIRE"):
			m.steps = append(m.steps, p.requirement())
		case p.sees("INSERT"), p.sees("UPDATE"), p.sees("DELETE"):
			m.steps = append(m.steps, migrationStep{statement: p.statement()})
		default:
			p.fail()
		}
	}
	m.isOpaque = p.failed
	return m
}

// requirement reads what follows the word REQUIRE.
func (p *parser) requirement() migrationStep {
	parts := []*expr{p.expr()}
	if p.accept("ELSE") {
		parts = append(parts, p.expr())
	}
	return migrationStep{statement: selecting(parts...), required: parts[0]}
}

// KeepsValues tells whether the migration only checks rows and copies them, at most with a cast to another type.
func (m *Migration) KeepsValues() bool {
	changesValues := func(s migrationStep) bool { return s.required == nil && !copiesRows(s.statement) }
	return !m.isOpaque && !slices.ContainsFunc(m.steps, changesValues)
}

// copiesRows tells whether a statement is INSERT INTO t (a, b) SELECT a, CAST(b AS type) FROM old.t.
func copiesRows(s *statement) bool {
	scan := insertedScan(s)
	if scan == nil {
		return false
	}
	return slices.EqualFunc(s.columns, scan.items, func(column name, x *item) bool { return isCastOf(x.expr, column.text) })
}

// insertedScan returns the SELECT of an INSERT that makes one row for each row of a table, or nil.
func insertedScan(s *statement) *arm {
	if !s.insert || s.resolvesConflicts || s.returning != nil {
		return nil
	}
	scan := scanOf(s.query)
	if scan == nil || scan.where != nil {
		return nil
	}
	return scan
}

// scanOf returns the SELECT of a query that reads one table row by row, or nil. It may have a WHERE, and has neither stars nor aliases.
func scanOf(q *query) *arm {
	if q == nil || len(q.arms) != 1 || q.with != nil || q.order != nil || q.limits != nil {
		return nil
	}
	a := q.arms[0]
	if len(a.from) != 1 || a.distinct || a.groups != nil || a.having != nil {
		return nil
	}

	from := a.from[0]
	isTable := from.query == nil && from.nested == nil && !from.called && !from.aliased
	hasOtherItem := slices.ContainsFunc(a.items, func(x *item) bool { return x.expr == nil || x.alias != "" })
	if !isTable || hasOtherItem {
		return nil
	}
	return a
}

// isCastOf tells whether an expression is a column, at most inside of CASTs. The cast to a type that has no empty value may turn the empty
// text into NULL first.
func isCastOf(e *expr, column string) bool {
	for e.kind == castExpr && e.standard {
		isToText := e.to.Kind == sqlvalue.Text
		e = e.args[0]
		if isNullIfEmpty(e) && !isToText {
			e = e.args[0]
			break
		}
	}
	return e.kind == columnExpr && e.text == column
}

// isNullIfEmpty tells whether an expression calls nullif with the empty text.
func isNullIfEmpty(e *expr) bool {
	if e.kind != callExpr || e.text != "nullif" || len(e.args) != 2 {
		return false
	}
	return e.args[1].kind == literalExpr && strings.Trim(e.args[1].text, "'") == ""
}
