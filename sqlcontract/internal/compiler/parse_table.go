package compiler

import (
	"errors"
	"math"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// definition is a column or a constraint of a CREATE TABLE in dialect 2.
type definition struct {
	at      int        // its first token
	column  *ir.Column // nil for a constraint
	dropped string     // the name after DROPPED COLUMN
	clauses []clause
}

// clause is a part of a definition: the tokens [from, to).
type clause struct {
	kind     clauseKind
	from, to int
}

type clauseKind uint8

const (
	plainClause     clauseKind = iota // SQLite gets it as it is
	checkClause                       // the condition of a CHECK that has no name
	namedCheck                        // the condition of a CHECK after CONSTRAINT name
	defaultClause                     // the value after DEFAULT
	storedClause                      // the value after STORED DEFAULT
	generatedClause                   // the expression of a generated column
)

// The largest generated keys. JavaScript holds every integer up to 2^53 exactly.
const (
	maxKey    = 1<<53 - 1
	maxSerial = math.MaxInt32
)

// serials are the types that declare an identity column, with their largest key.
var serials = map[string]int64{"SERIAL": maxSerial, "SERIAL4": maxSerial, "BIGSERIAL": maxKey, "SERIAL8": maxKey}

// definitions parses the columns and constraints of a table in dialect 2.
func (p *parser) definitions(o *object) error {
	defer func(i int) { p.i = i }(p.i)
	for _, d := range sqltext.Definitions(p.Source, o.from, o.to) {
		x := definition{at: d.From}
		if p.i = d.From; !d.Constraint {
			if err := p.column(&x); err != nil {
				return err
			}
		}
		if d.Dropped {
			var err error
			p.i += 2
			if x.dropped, err = p.storedName(""); err != nil {
				return err
			}
			if p.i < d.To {
				return p.unexpected("expected a comma after the dropped column")
			}
		}
		for p.i < d.To {
			if err := p.clause(&x, d.To); err != nil {
				return err
			}
		}
		o.definitions = append(o.definitions, x)
	}
	return nil
}

// column parses the name and the type of a column.
func (p *parser) column(d *definition) (err error) {
	if err := p.needsQuotes(p.i, "a column"); err != nil {
		return err
	}
	c := &ir.Column{}
	if c.Name, err = p.spelledName("a column"); err != nil {
		return err
	}
	if most, serial := serials[p.Upper(p.i)]; serial {
		p.i++
		c.Type, ir.FillingOf(c).Identity = "INTEGER", &ir.Identity{Start: 1, Max: most}
	} else if c.Type, err = p.extendedType(); err != nil {
		return err
	}
	d.column = c
	return nil
}

// extendedType parses a type of dialect 2, and returns its canonical name.
func (p *parser) extendedType() (string, error) {
	if p.take(ir.FileType) {
		return ir.FileType, nil
	}
	if p.i >= len(p.Tokens) || p.Tokens[p.i].Kind != aergosql.Word || aergosql.ReservedWord(p.Val(p.i)) {
		return "", p.unexpected("expected a type, such as INTEGER, DECIMAL(12,2), TEXT or DATE")
	}
	t, next, err := sqltype.ReadType(p.Source, p.i)
	if e, is := errors.AsType[*sqltype.Error](err); is {
		return "", p.Fail(fault.InvalidSchema, e.Offset, e.Advice, "%s", e.What)
	}
	p.i = next
	return t.String(), nil
}

// clauseWords begin a clause of a column.
var clauseWords = []string{"CONSTRAINT", "PRIMARY", "NOT", "NULL", "UNIQUE", "CHECK", "DEFAULT", "COLLATE", "REFERENCES", "GENERATED", "AS", "AUTOINCREMENT", "AUTO_INCREMENT", "STORED"}

// clause parses the next clause of a definition that ends before token end.
func (p *parser) clause(d *definition, end int) error {
	from := p.i
	switch {
	case p.is("CHECK") && p.Op(p.i+1, "("):
		kind := checkClause
		if p.Upper(p.i-2) == "CONSTRAINT" {
			kind = namedCheck
		}
		p.i = p.closing(p.i+1) + 1
		d.clauses = append(d.clauses, clause{kind, from + 2, p.i - 1})
		return nil
	case d.column == nil:
	case p.take("AUTOINCREMENT"), p.take("AUTO_INCREMENT"):
		return p.identity(d, from, false)
	case p.take("GENERATED", "ALWAYS", "AS", "IDENTITY"):
		return p.identity(d, from, true)
	case p.take("GENERATED", "BY", "DEFAULT", "AS", "IDENTITY"):
		return p.identity(d, from, false)
	case p.take("GENERATED", "ALWAYS", "AS"), p.take("AS"):
		if from = p.i; !p.Op(from, "(") {
			return p.unexpected("expected an expression in parentheses, or IDENTITY")
		}
		p.i, d.column.Generated = p.closing(from)+1, true
		d.clauses = append(d.clauses, clause{generatedClause, from + 1, p.i - 1})
		return nil
	case p.take("STORED", "AS"):
		storage := ir.ColumnStorage(d.column)
		name, err := p.storedName(storage.Name)
		if storage.Name = name; err == nil && p.i < end && !p.is("STORED", "DEFAULT") {
			return p.unexpected("expected STORED DEFAULT, or the end of the column")
		}
		return err
	case p.take("STORED", "DEFAULT"):
		ir.ColumnStorage(d.column).HasDefault = true
		return p.defaultValue(d, storedClause, end)
	case p.Upper(from-1) != "SET" && p.take("DEFAULT"):
		return p.defaultValue(d, defaultClause, end)
	case d.clauses == nil && !slices.Contains(clauseWords, p.Upper(from)): // SQLite would take the word as a part of the type
		return p.unexpected("expected a constraint such as NOT NULL, or the end of the column")
	}
	p.skip()
	d.clauses = append(d.clauses, clause{plainClause, from, p.i})
	return nil
}

// defaultValue parses the value after DEFAULT.
func (p *parser) defaultValue(d *definition, kind clauseKind, end int) error {
	from := p.i
	if slices.ContainsFunc(d.clauses, func(c clause) bool { return c.kind == kind }) || from == end {
		return p.Fail(fault.InvalidSchema, p.Offset(from-1), "", "the column %s needs exactly one value after DEFAULT", d.column.Name)
	}
	for p.skip(); p.i < end && !slices.Contains(clauseWords, p.Upper(p.i)); {
		p.skip()
	}
	d.clauses = append(d.clauses, clause{kind, from, p.i})
	return nil
}

// skip moves past a token, or past a pair of parentheses with what is inside.
func (p *parser) skip() {
	if p.Op(p.i, "(") {
		p.i = p.closing(p.i)
	}
	p.i++
}

// closing returns the token that closes the parenthesis at token i. The parentheses of the statement are known to match.
func (p *parser) closing(i int) int {
	for depth := 0; ; i++ {
		if p.Op(i, "(") {
			depth++
		} else if p.Op(i, ")") {
			if depth--; depth == 0 {
				return i
			}
		}
	}
}

// identity makes a column an identity column, and parses the options that may follow. from is the first token of the clause.
func (p *parser) identity(d *definition, from int, always bool) error {
	filling := ir.FillingOf(d.column)
	if d.column.Type != sqlvalue.Integer.String() || filling.Identity != nil {
		return p.Fail(fault.InvalidSchema, p.Offset(from), "for a UUID write DEFAULT gen_random_uuid()", "only an INTEGER column can generate keys, and in only one way")
	}
	filling.Identity = &ir.Identity{Always: always, Start: 1, Max: maxKey}
	if slices.Contains([]string{"INT", "INT4"}, p.Upper(d.at+1)) {
		filling.Identity.Max = maxSerial
	}
	if !p.takeOp("(") {
		return nil
	}
	if !p.take("START") {
		return p.unexpected("the only option of an identity column is START WITH")
	}
	p.take("WITH")
	n, err := aergosql.ParseInteger(p.Val(p.i))
	if err != nil || n < 1 || n > filling.Identity.Max/2 {
		return p.Fail(fault.InvalidSchema, p.off(), "", "the first key must be between 1 and %d", filling.Identity.Max/2)
	}
	p.i, filling.Identity.Start = p.i+1, n
	return p.expect(")")
}

// spelledName parses a name. In dialect 2, a name in quotes keeps its capitals.
func (p *parser) spelledName(of string) (string, error) {
	at := p.i
	name, err := p.name(of)
	if err == nil && p.Dialect > 1 && p.Tokens[at].Kind == aergosql.Quoted {
		name = strings.Trim(p.Val(at), "\"`[]")
	}
	return name, err
}
