package compiler

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// block parses statements up to one of the words in ends, which stays the next token. The word ""
// stands for the end of the text.
func (p *parser) block(ends ...string) ([]ir.Statement, error) {
	if p.depth++; p.depth > maxNesting {
		return nil, p.Fail(fault.ContractTooLarge, p.off(), "move the inner part into a query", "IF and FOR are nested more than %d deep", maxNesting)
	}
	defer func() { p.depth-- }()
	var list []ir.Statement
	for {
		if slices.Contains(ends, p.Upper(p.i)) {
			return list, nil
		}
		if p.i >= len(p.Tokens) {
			return nil, p.unexpected("expected " + strings.Join(ends, " or "))
		}
		if p.count++; p.count > maxStatements {
			return nil, p.Fail(fault.ContractTooLarge, p.off(), "split the action into two", "more than %d statements in one action", maxStatements)
		}
		s := ir.Statement{Line: p.Line(p.i), Offset: p.off()}
		if err := p.bodyStatement(&s); err != nil {
			return nil, err
		}
		list = append(list, s)
	}
}

func (p *parser) bodyStatement(s *ir.Statement) (err error) {
	if p.migrating {
		if err := p.notInMigration(); err != nil {
			return err
		}
	}
	switch w := p.Upper(p.i); w {
	case "SELECT", "VALUES", "WITH", "INSERT", "REPLACE", "UPDATE", "DELETE":
		s.Query, err = p.query(useStatement, nil)
		if err != nil {
			return err
		}
		return p.expect(";")
	case "REQUIRE":
		s.Require, err = p.require()
	case "LET":
		err = p.let(s)
	case "IF":
		p.i++
		s.If, err = p.ifThen()
	case "FOR":
		s.For, err = p.forRow()
	case "RETURN":
		s.Return, err = p.returns()
	case "EMIT":
		if a := p.current; a.ReadOnly {
			return p.Fail(fault.InvalidSchema, p.off(), "leave READONLY out of the action", "the action %s is READONLY, so it cannot emit an event", a.Name)
		}
		s.Emit, err = p.emit()
	case "CALL":
		s.Call, err = p.call("")
	case "EVM":
		s.EVM, err = p.evmStep()
	case "USE":
		err = p.Fail(fault.ContractSyntax, p.off(), "write it before the action, after DIALECT 1;", "USE is not allowed in an action")
	case "MIGRATION":
		err = p.Fail(fault.ContractSyntax, p.off(), "write it outside of actions; it runs when a deploy replaces the version that it names", "MIGRATION is not allowed in an action")
	case "CREATE":
		err = p.Fail(fault.NotDeterministic, p.off(), "close the action with END; before this statement", "an action cannot change the schema")
	default:
		if why, next := sqltext.ForbiddenStatement(w); why != "" {
			return p.Fail(fault.NotDeterministic, p.off(), next, "%s is not allowed in an action: %s", w, why)
		}
		words := []string{"SELECT", "INSERT", "UPDATE", "DELETE", "REQUIRE", "LET", "FOR", "EMIT", "RETURN", "CALL"}
		err = p.unexpected("expected a statement" + aergosql.DidYouMean(w, words))
	}
	return err
}

// require reads REQUIRE cond [ELSE text];
func (p *parser) require() (*ir.Require, error) {
	p.i++
	r := &ir.Require{}
	var err error
	if r.Cond, err = p.query(useExpression, p.stopWord("ELSE")); err != nil {
		return nil, err
	}
	p.last().condition = true
	if p.take("ELSE") {
		if r.Else, err = p.query(useExpression, nil); err != nil {
			return nil, err
		}
	}
	return r, p.expect(";")
}

// let reads LET :x [TYPE] = expr; or LET :x [TYPE] = CALL …;
func (p *parser) let(s *ir.Statement) error {
	p.i++
	at := p.off()
	if p.rowColumn(p.i) {
		return p.Fail(fault.InvalidSchema, at, "use another variable: LET :x = …", "the row of a FOR or of another ledger cannot be changed")
	}
	name, err := p.variableName("a variable, as in LET :x = …")
	if err != nil {
		return err
	}
	for _, r := range p.scope.rows {
		if r.name == name && r.of != nil {
			return p.Fail(fault.InvalidSchema, at, "choose another name", ":%s is a row of another ledger", name)
		} else if r.name == name {
			return p.Fail(fault.InvalidSchema, at, "choose another name", "%s is the row variable of a FOR", name)
		}
	}
	if p.Dialect > 1 && !p.Op(p.i, "=") {
		if err := p.declareVariable(name, at); err != nil {
			return err
		}
	}
	if err := p.expect("="); err != nil {
		return err
	}
	if p.is("CALL") {
		s.Call, err = p.call(name)
	} else {
		s.Let = &ir.Let{Name: name}
		if s.Let.Value, err = p.query(useExpression, nil); err == nil {
			p.last().let = name
			err = p.expect(";")
		}
	}
	if err == nil && !slices.Contains(p.scope.vars, name) {
		p.scope.vars = append(p.scope.vars, name)
	}
	return err
}

// declareVariable reads the type in LET :x TYPE = …
func (p *parser) declareVariable(name string, at int) error {
	if slices.Contains(p.scope.vars, name) {
		return p.Fail(fault.InvalidSchema, at, "write the type in its first LET only", ":%s is a parameter or variable already", name)
	}
	if p.lets == nil {
		p.lets = map[*ir.Action]map[string]string{}
	}
	if p.lets[p.current] == nil {
		p.lets[p.current] = map[string]string{}
	}
	typ, err := p.extendedType()
	p.lets[p.current][name] = typ
	return err
}

// last returns the query that was parsed last.
func (p *parser) last() *pending { return p.pending[len(p.pending)-1] }

// ifThen reads what follows IF or ELSEIF.
func (p *parser) ifThen() (*ir.If, error) {
	start := p.i - 1
	f := &ir.If{}
	var err error
	if f.Cond, err = p.query(useExpression, p.stopWord("THEN")); err != nil {
		return nil, err
	}
	p.last().condition = true
	if err := p.expect("THEN"); err != nil {
		return nil, err
	}
	if f.Then, err = p.block("ELSEIF", "ELSE", "END"); err != nil {
		return nil, err
	}
	line, off := p.Line(min(p.i, len(p.Tokens)-1)), p.off()
	switch {
	case p.is("ELSE", "IF"):
		return nil, p.Fail(fault.ContractSyntax, p.off(), "write ELSEIF", "an IF directly after ELSE needs an END IF of its own")
	case p.take("ELSEIF"):
		// An ELSEIF is an IF inside the ELSE of the IF before it, so it counts as nested.
		if p.depth++; p.depth > maxNesting {
			return nil, p.Fail(fault.ContractTooLarge, p.off(), "use CASE or a table", "IF and FOR are nested more than %d deep (an ELSEIF counts)", maxNesting)
		}
		inner, err := p.ifThen()
		p.depth--
		f.Else = []ir.Statement{{If: inner, Line: line, Offset: off}}
		return f, err // the inner IF has consumed END IF;
	case p.take("ELSE"):
		if f.Else, err = p.block("END"); err != nil {
			return nil, err
		}
	}
	return f, p.closed(start, "IF")
}

// forRow reads FOR row IN (SELECT …) DO … END FOR;
func (p *parser) forRow() (*ir.For, error) {
	start := p.i
	p.i++
	at := p.off()
	name, err := p.identifier("the row, as in FOR r IN (SELECT …)")
	if err != nil {
		return nil, err
	}
	for _, r := range p.scope.rows {
		if r.name == name && r.of != nil {
			return nil, p.Fail(fault.InvalidSchema, at, "choose another name", ":%s is a row of another ledger", name)
		} else if r.name == name {
			return nil, p.Fail(fault.InvalidSchema, at, "choose another name", "an outer FOR uses the row variable %s", name)
		}
	}
	if slices.Contains(p.scope.vars, name) {
		return nil, p.Fail(fault.InvalidSchema, at, "choose another name", ":%s is a parameter or variable already", name)
	}
	if err := p.expect("IN", "("); err != nil {
		return nil, err
	}
	if !p.is("SELECT") && !p.is("WITH") && !p.is("VALUES") {
		return nil, p.unexpected("expected SELECT")
	}
	f := &ir.For{Row: name}
	row := &rowScope{name: name}
	if f.Rows, err = p.query(useRows, func(i int) bool { return p.Op(i, ")") }); err != nil {
		return nil, err
	}
	p.last().rows = row
	if err := p.expect(")", "DO"); err != nil {
		return nil, err
	}
	p.scope.rows = append(p.scope.rows, row)
	if f.Body, err = p.block("END"); err != nil {
		return nil, err
	}
	p.scope.rows = p.scope.rows[:len(p.scope.rows)-1]
	return f, p.closed(start, "FOR")
}

// closed parses END IF; or END FOR; of the statement that began at token start.
func (p *parser) closed(start int, word string) error {
	if p.is("END") && p.Upper(p.i+1) != word {
		return p.Fail(fault.ContractSyntax, p.Tokens[start].Start, "", "this %s needs END %s; before the END in line %d", p.Val(start), word, p.Line(p.i))
	}
	return p.expect("END", word, ";")
}

// returns reads RETURN; or RETURN expr, …; or RETURN SELECT …;
func (p *parser) returns() (*ir.Return, error) {
	p.i++
	if p.takeOp(";") {
		return &ir.Return{}, nil
	}
	r := &ir.Return{}
	var err error
	switch w := p.Upper(p.i); w {
	case "SELECT", "WITH", "VALUES":
		r.Value, err = p.query(useReturn, nil)
	case "INSERT", "UPDATE", "DELETE", "REPLACE":
		if p.Op(p.i+1, "(") { // replace() is a function
			r.Value, err = p.queryList(useReturn)
			break
		}
		return nil, p.Fail(fault.ContractSyntax, p.off(), "write the "+w+" … RETURNING without RETURN: its rows are returned", "RETURN takes values or a SELECT")
	case "CALL":
		return nil, p.Fail(fault.ContractSyntax, p.off(), "write LET :x = CALL …; RETURN :x;", "RETURN takes values or a SELECT")
	default:
		r.Value, err = p.queryList(useReturn)
	}
	if err != nil {
		return nil, err
	}
	return r, p.expect(";")
}

// emit reads EMIT event(name => value, …);
func (p *parser) emit() (*ir.Emit, error) {
	p.i++
	var err error
	e := &ir.Emit{}
	if e.Event, err = p.identifier("the event"); err != nil {
		return nil, err
	}
	if err := p.expect("("); err != nil {
		return nil, err
	}
	var cuts [][2]int
	for {
		at := p.off()
		name, err := p.identifier("a value, as in EMIT sold(sku => :sku)")
		if err != nil {
			return nil, err
		}
		if slices.Contains(e.Names, name) {
			return nil, p.Fail(fault.InvalidSchema, at, "choose another name", "the name %s is used twice", name)
		}
		if e.Names = append(e.Names, name); len(e.Names) > maxParams {
			return nil, p.Fail(fault.ContractTooLarge, at, "split it into two events", "more than %d values in one event", maxParams)
		}
		if !p.arrow() {
			return nil, p.unexpected("expected =>")
		}
		p.i += 2
		cut, err := p.expression(func(i int) bool { return p.Op(i, ",") || p.Op(i, ")") })
		if err != nil {
			return nil, err
		}
		cuts = append(cuts, cut)
		if p.takeOp(")") {
			break
		}
		if err := p.expect(","); err != nil {
			return nil, err
		}
	}
	if e.Values, err = p.addQuery(useExpression, cuts); err != nil {
		return nil, err
	}
	return e, p.expect(";")
}

// arrow tells whether => comes next.
func (p *parser) arrow() bool {
	return p.Op(p.i, "=") && p.Op(p.i+1, ">") && p.Tokens[p.i].End == p.Tokens[p.i+1].Start
}

func (p *parser) stopWord(w string) func(int) bool {
	return func(i int) bool { return p.Upper(i) == w }
}
