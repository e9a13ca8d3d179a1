package sqltype

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
)

// Constraints says what a CREATE TABLE may demand of a column, beyond its type and NOT NULL.
type Constraints struct {
	Checks bool // the definition of the column has a CHECK
	Ties   bool // a constraint or a generated column may relate it to other cells
}

// ConstraintsOn reads the constraints on a column of a table. The column is tied if the table lacks it, or if the parser refuses a constraint.
func ConstraintsOn(createTable, column string) Constraints {
	column = aergosql.Fold(column)
	source := sqltext.NewEditor("", createTable).Source

	var found Constraints
	isDefined := false
	for _, d := range sqltext.Definitions(source, 0, len(source.Tokens)) {
		isOwn := !d.Constraint && aergosql.NameOf(source.Val(d.From)) == column
		isDefined = isDefined || isOwn
		for _, clause := range sqltext.Clauses(source, d) {
			found.Checks = found.Checks || isOwn && clause.Kind == sqltext.Check
			found.Ties = found.Ties || ties(source, sqltext.Constraint{Of: d, Clause: clause}, column, isOwn)
		}
	}
	found.Ties = found.Ties || !isDefined
	return found
}

// HasCollation tells whether a CREATE TABLE gives one of its columns a collation.
func HasCollation(createTable string) bool {
	source := sqltext.NewEditor("", createTable).Source
	isCollation := func(c sqltext.Clause) bool { return c.Kind == sqltext.Collate }
	return slices.ContainsFunc(sqltext.Definitions(source, 0, len(source.Tokens)), func(d sqltext.Definition) bool {
		return slices.ContainsFunc(sqltext.Clauses(source, d), isCollation)
	})
}

// ties tells whether a clause may relate a column to other cells. isOwn tells that the clause is in the definition of that column.
func ties(source *aergosql.Source, c sqltext.Constraint, column string, isOwn bool) bool {
	switch c.Kind {
	case sqltext.PrimaryKey, sqltext.Unique, sqltext.ForeignKey:
		if !c.Of.Constraint {
			return isOwn
		}
	case sqltext.Check, sqltext.Generated:
	default:
		return false
	}

	names, ok := namesInClause(source, c.Clause)
	switch {
	case !ok:
		return true
	case isOwn:
		delete(names, column)
		return len(names) > 0
	}
	return names[column]
}

// namesInClause returns the columns in the first parentheses of a clause, which have an expression or the columns of a key.
func namesInClause(source *aergosql.Source, c sqltext.Clause) (names map[string]bool, ok bool) {
	p := &parser{sql: source.Text, tokens: source.Tokens[c.Body:c.To], isLenient: true}
	for !p.failed && !p.accept("(") {
		p.name()
	}
	terms := p.ordering()
	p.expect(")")
	if p.failed {
		return nil, false
	}
	return namesIn(terms), true
}

// IndexTies tells whether a CREATE INDEX is unique and reads a column. It is true if the parser refuses the index.
func IndexTies(createIndex, column string) bool {
	p := newLenientParser(createIndex)
	x := p.index()
	p.end()
	if p.failed {
		return true
	}
	names := namesIn(append(x.keys, x.where))
	return x.isUnique && names[aergosql.Fold(column)]
}

// namesIn returns the columns in the expressions of a table or an index. In a key, SQLite takes a quoted literal as the name of a column.
func namesIn(terms []*expr) map[string]bool {
	names := map[string]bool{}
	collectNames(names).exprs(terms...)
	for _, e := range terms {
		for e != nil && e.kind == operatorExpr && e.text == "COLLATE" {
			e = e.args[0]
		}
		if e != nil && e.kind == literalExpr {
			names[aergosql.Fold(e.text)] = true
		}
	}
	return names
}
